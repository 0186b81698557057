package io.walrus.metadata.raft.transport;

/** One request that came in, to be answered once, from any thread. */
public final class IncomingCall {
    private final PortSession session;
    private final PortFrame request;

    IncomingCall(PortSession session, PortFrame request) {
        this.session = session;
        this.request = request;
    }

    public String name() {
        return request.name();
    }

    public byte[] body() {
        return request.body();
    }

    /** Returns the caller's address. */
    String remote() {
        return session.remote();
    }

    public void reply(String name, byte[] body) {
        session.send(new PortFrame(PortFrame.REPLY, request.callId(), name, body));
    }

    public void fail(String message) {
        session.send(PortFrame.failure(request.callId(), message));
    }
}
