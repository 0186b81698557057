package io.walrus.metadata.raft.transport;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.ClusterIds;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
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
                    + " node with the release of the other members, or create the cluster with a lower --initial-feature-level";

    /** Members without TLS, including those of older releases, log this. */
    private static final String TLS_REQUIRED =
            "the called node accepts only TLS on its Raft port. Start the calling node with the"
                    + " same release, --tls-cert and --raft-tls optional or required";

    private static final String WRONG_SECRET = "the shared secret does not match";

    private final NetSocket socket;
    private final String host;
    private final MemberPolicy policy;
    private final PortSecurity security;
    private final String challenge;
    private final Consumer<IncomingCall> requests;
    private final MetadataCodec codec = new MetadataCodec();
    private final PortFrame.Parser parser = new PortFrame.Parser();
    private volatile Hello caller;
    private volatile boolean hasStartedTls;

    PortSession(
            NetSocket socket,
            MemberPolicy policy,
            PortSecurity security,
            String challenge,
            Consumer<IncomingCall> requests) {
        this.socket = socket;
        this.host = socket.remoteAddress() == null ? "" : socket.remoteAddress().hostAddress();
        this.policy = policy;
        this.security = security;
        this.challenge =
                security.tls().isPresent() ? challenge + PortSecurity.TLS_OFFER : challenge;
        this.requests = requests;
    }

    void start() {
        socket.handler(this::read);
        socket.exceptionHandler(failure -> socket.close());
        if (security.requiresTls()) {
            send(
                    new PortFrame(
                            PortFrame.FAILURE,
                            0,
                            PortNames.TLS,
                            TLS_REQUIRED.getBytes(StandardCharsets.UTF_8)));
        } else {
            sendChallenge();
        }
    }

    private void sendChallenge() {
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

    boolean hasStartedTls() {
        return hasStartedTls;
    }

    /** Whether the other side has said hello by now. */
    boolean isGreeted() {
        return caller != null;
    }

    /** Reports the caller's node id and whether TLS is used, once the caller has said hello. */
    void describe(BiConsumer<Integer, Boolean> report) {
        Hello known = caller;
        if (known != null) {
            report.accept(known.nodeId(), socket.isSsl());
        }
    }

    /** Closes the connection if it is not encrypted, so that the caller tries TLS again. */
    void closeIfPlain() {
        if (isGreeted() && !socket.isSsl()) {
            close();
        }
    }

    void close() {
        socket.close();
    }

    private void read(Buffer bytes) {
        if (hasStartedTls && !socket.isSsl()) {
            close();
            return;
        }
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

    private void startTls(PortSecurity.Tls tls) {
        if (hasStartedTls || !parser.isEmpty()) {
            throw new IllegalArgumentException("expected a single request to start TLS");
        }
        hasStartedTls = true;
        Buffer accepted = new PortFrame(PortFrame.REPLY, 0, PortNames.TLS, new byte[0]).encoded();
        socket.upgradeToSsl(tls.server().get(), accepted)
                .onSuccess(upgraded -> sendChallenge())
                .onFailure(
                        failure -> {
                            reportRefusal("the TLS handshake failed: " + failure.getMessage());
                            close();
                        });
    }

    private void greet(PortFrame frame) {
        if (frame.name().equals(PortNames.TLS) && security.tls().isPresent()) {
            startTls(security.tls().get());
            return;
        }
        if (security.requiresTls() && !socket.isSsl()) {
            reportRefusal("the caller did not use TLS");
            refuse(frame.callId(), TLS_REQUIRED);
            return;
        }
        Hello hello = codec.decode("hello", Hello.class, frame.body());
        if (!hello.isProved(Hello.Side.CALLER, challenge, security.proofKey(socket))) {
            reportRefusal(WRONG_SECRET);
            refuse(frame.callId(), WRONG_SECRET);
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
            refuse(frame.callId(), PortException.noCluster(policy.self().featureLevel()));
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
                Hello.from(
                        Hello.Side.CALLED,
                        policy.self(),
                        challenge,
                        hello.challenge(),
                        security.proofKey(socket));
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
        requests.accept(new IncomingCall(this, frame));
    }

    private void reportRefusal(String reason) {
        security.refusedCallers().accept(host, reason);
    }

    private void refuse(long callId, String message) {
        socket.write(PortFrame.failure(callId, message).encoded())
                .onComplete(done -> socket.close());
    }

    void send(PortFrame frame) {
        socket.write(frame.encoded());
    }
}
