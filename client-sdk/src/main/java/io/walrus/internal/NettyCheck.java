package io.walrus.internal;

import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxThreadFactory;

/**
 * Explains what to do if the application's build has downgraded Netty. Vert.x itself would then
 * fail on a missing class before the application calls Walrus, so this check runs as a service
 * while Vert.x starts.
 *
 * <p>It configures nothing. It is a thread factory only because that interface has harmless
 * defaults in Vert.x 4, where a plain provider would fail with an {@link AbstractMethodError}.
 */
public final class NettyCheck implements VertxThreadFactory {

    public NettyCheck() {}

    @Override
    public void init(VertxBootstrap bootstrap) {
        try {
            Class.forName("io.netty.channel.IoHandlerFactory");
        } catch (ClassNotFoundException missing) {
            // With a cause, Spring Boot and most readers would look at the missing class instead.
            throw new IllegalStateException(
                    "Walrus and Vert.x 5 require Netty 4.2, but found an older Netty, such as the one that Spring Boot 3 selects. Import the BOM io.walrus:walrus-bom in your build's dependencyManagement, before any other BOM.");
        }
    }
}
