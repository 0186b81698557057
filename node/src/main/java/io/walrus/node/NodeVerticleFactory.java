package io.walrus.node;

import io.vertx.core.Deployable;
import io.vertx.core.Promise;
import io.vertx.core.Verticle;
import io.vertx.core.spi.VerticleFactory;
import io.walrus.metadata.raft.classpath.HostLibraries;
import java.util.concurrent.Callable;

/**
 * Lets an application deploy a node by the name {@code walrus:node}. Vert.x discovers this factory
 * through the service loader.
 */
public final class NodeVerticleFactory implements VerticleFactory {

    private static final String NAME = "node";

    @Override
    public String prefix() {
        return "walrus";
    }

    @Override
    public void createVerticle2(
            String verticleName,
            ClassLoader classLoader,
            Promise<Callable<? extends Deployable>> promise) {
        String name = VerticleFactory.removePrefix(verticleName);
        if (name.equals(NAME)) {
            promise.complete(NodeVerticle::new);
        } else {
            promise.fail(
                    new IllegalArgumentException(
                            "unknown verticle "
                                    + verticleName
                                    + "; the only supported name is walrus:node"));
        }
    }

    /** Only Vert.x 4 calls this method. Without it, that version throws an AbstractMethodError. */
    @Override
    @SuppressWarnings("deprecation")
    public void createVerticle(
            String verticleName, ClassLoader classLoader, Promise<Callable<Verticle>> promise) {
        HostLibraries.requireVertx();
        VerticleFactory.super.createVerticle(verticleName, classLoader, promise);
    }
}
