package io.walrus.node.adapter.console;

/** Ends a request with an HTTP status and a message for the user. */
final class RequestRefused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final int status;
    final String reason;

    RequestRefused(int status, String reason) {
        super(reason, null, false, false);
        this.status = status;
        this.reason = reason;
    }
}
