package io.walrus.internal;

import io.vertx.core.Future;
import java.util.function.Supplier;

/**
 * A token supplier that leaves the client's token or password in place, and is called only after a
 * node has refused that. The command line reads its files again in this way.
 */
@FunctionalInterface
public interface TokenReload extends Supplier<Future<String>> {}
