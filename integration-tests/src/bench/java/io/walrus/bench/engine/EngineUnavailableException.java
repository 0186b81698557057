package io.walrus.bench.engine;

/**
 * The engine has no such thing, or what it needs is not on this machine: left out with a reason, no
 * failure of the run.
 */
public final class EngineUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    EngineUnavailableException(String reason) {
        super(reason);
    }
}
