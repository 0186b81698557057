package io.walrus.metadata.raft.transport;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.ClusterIds;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import java.util.function.Consumer;

/**
 * One connection that another member opened to this one: first the hello, then its requests.
 *
 * <p>Reads on the socket's event loop; answers may come from any thread.
 */
final class PortSession {
    /** A member of an older release logs this as the reason why it found nobody. */
    private static final String TOO_OLD =
            "this cluster uses features that the caller's release does not understand: start that"
                    + " node with the release of the other members";

    private final NetSocket socket;
    private final MemberPolicy policy;
    private final String secret;
    private final String challenge;
    private final Consumer<IncomingCall> requests;
    private final MetadataCodec codec = new MetadataCodec();
    private final PortFrame.Parser parser = new PortFrame.Parser();
    private Hello caller;

    PortSession(
            NetSocket socket,
            MemberPolicy policy,
            String secret,
            String challenge,
            Consumer<IncomingCall> requests) {
        this.socket = socket;
        this.policy = policy;
        this.secret = secret;
        this.challenge = challenge;
        this.requests = requests;
    }

    void start() {
        socket.handler(this::read);
        socket.exceptionHandler(failure -> socket.close());
        send(
                new PortFrame(
                        PortFrame.REQUEST,
                        0,
                        PortNames.CHALLENGE,
                        codec.encode("challenge", challenge)));
    }

    String remote() {
        return String.valueOf(socket.remoteAddress());
    }

    /** Whether the other side has said hello by now. */
    boolean isGreeted() {
        return caller != null;
    }

    void close() {
        socket.close();
    }

    private void read(Buffer bytes) {
        parser.add(bytes);
        try {
            PortFrame frame = nextFrame();
            while (frame != null) {
                if (caller == null) {
                    greet(frame);
                } else {
                    ask(frame);
                }
                frame = nextFrame();
            }
        } catch (IllegalArgumentException | MetadataFormatException e) {
            refuse(0, "malformed message: " + e.getMessage());
        }
    }

    private PortFrame nextFrame() {
        return parser.next(caller == null ? PortFrame.HELLO_BYTES_MAX : PortFrame.BYTES_MAX);
    }

    private void greet(PortFrame frame) {
        Hello hello = codec.decode("hello", Hello.class, frame.body());
        if (!hello.isProved(Hello.Side.CALLER, challenge, secret)) {
            refuse(frame.callId(), "the shared secret does not match");
            return;
        }
        policy.heard(hello);
        MemberPolicy.Access access = policy.accessOf(hello);
        if (access == MemberPolicy.Access.STRANGER) {
            tellOfMember(hello);
            refuseStranger(frame, hello);
            return;
        }
        if (access == MemberPolicy.Access.NOT_YET) {
            refuse(frame.callId(), "the member is still starting");
            return;
        }
        if (access == MemberPolicy.Access.TOO_OLD) {
            refuse(frame.callId(), TOO_OLD);
            return;
        }
        caller = hello;
        answer(frame, hello);
    }

    /** A former member stops only on a proved answer. Earlier releases just log the refusal. */
    private void refuseStranger(PortFrame frame, Hello hello) {
        String own = policy.self().clusterId();
        if (own.isEmpty() && hello.clusterId().isEmpty()) {
            refuse(frame.callId(), PortException.NO_CLUSTER);
            return;
        }
        if (!ClusterIds.replaces(own, hello.clusterId())) {
            refuse(frame.callId(), "expected cluster " + own + ", found " + hello.clusterId());
            return;
        }
        if (hello.origin().isPresent()) {
            answer(frame, hello);
        }
        refuse(
                frame.callId(),
                ("cluster %s was replaced by %s with 'walrus node recover'; start this node with an"
                                + " empty data directory and --join")
                        .formatted(hello.clusterId(), own));
    }

    private void answer(PortFrame frame, Hello hello) {
        Hello answer =
                Hello.from(Hello.Side.CALLED, policy.self(), challenge, hello.challenge(), secret);
        send(
                new PortFrame(
                        PortFrame.REPLY,
                        frame.callId(),
                        PortNames.HELLO,
                        codec.encode("hello", answer)));
    }

    /** A caller without a cluster is looking for one, so it is not a foreign member. */
    private void tellOfMember(Hello foreignMember) {
        if (!foreignMember.clusterId().isEmpty()) {
            policy.foreignMemberCalled(foreignMember);
        }
    }

    private void ask(PortFrame frame) {
        MemberPolicy.Access access = policy.accessOf(caller);
        if (access == MemberPolicy.Access.TOO_OLD) {
            refuse(frame.callId(), TOO_OLD);
            return;
        }
        if (access == MemberPolicy.Access.OUTDATED) {
            // The caller connects again, and the answer to its hello has the details.
            refuse(frame.callId(), "the caller's directory is an old copy");
            return;
        }
        if (access == MemberPolicy.Access.GUEST) {
            // A member that moved says hello once, perhaps while its old address still counted.
            policy.heard(caller);
        }
        boolean mayAsk = PortNames.forGuests(frame.name()) || access == MemberPolicy.Access.MEMBER;
        if (!mayAsk) {
            send(PortFrame.failure(frame.callId(), "only members may send " + frame.name()));
            return;
        }
        requests.accept(new Call(frame));
    }

    private void refuse(long callId, String message) {
        socket.write(PortFrame.failure(callId, message).encoded())
                .onComplete(done -> socket.close());
    }

    private void send(PortFrame frame) {
        socket.write(frame.encoded());
    }

    private final class Call implements IncomingCall {
        private final PortFrame request;

        Call(PortFrame request) {
            this.request = request;
        }

        @Override
        public String name() {
            return request.name();
        }

        @Override
        public byte[] body() {
            return request.body();
        }

        @Override
        public PortSession session() {
            return PortSession.this;
        }

        @Override
        public void reply(String name, byte[] body) {
            send(new PortFrame(PortFrame.REPLY, request.callId(), name, body));
        }

        @Override
        public void fail(String message) {
            send(PortFrame.failure(request.callId(), message));
        }
    }
}
