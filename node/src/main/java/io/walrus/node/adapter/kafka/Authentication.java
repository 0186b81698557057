package io.walrus.node.adapter.kafka;

import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.AccessRules;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The SASL exchange of one connection, and the rights that follow from it. A connection has one
 * attempt, with PLAIN or SCRAM.
 *
 * <p>The exchange runs on the event loop. Any thread may ask for the rights.
 */
final class Authentication {

    private static final String PLAIN = "PLAIN";
    private static final List<String> MECHANISMS =
            List.of(PLAIN, Mechanism.SHA_256.saslName(), Mechanism.SHA_512.saslName());

    /** Why a connection is closed after a failed handshake. */
    static final String BAD_HANDSHAKE =
            "expected a single SASL handshake, with sasl.mechanism set to one of " + MECHANISMS;

    /**
     * The answer to one SASL message.
     *
     * @param refusal why the login has failed, or null; it never quotes the message
     */
    @SuppressWarnings("ArrayRecordComponent") // Answers are passed on, and never compared.
    record Answer(byte[] reply, @Nullable String refusal) {
        static Answer refused(String why) {
            return new Answer(new byte[0], why);
        }

        /** Returns the reply as the frame that follows version 0 of the handshake. */
        ByteBuffer rawFrame() {
            return ByteBuffer.allocate(4 + reply.length).putInt(reply.length).put(reply).flip();
        }
    }

    private enum Step {
        HANDSHAKE,
        /** After version 0 of the handshake, SASL messages come in frames without a header. */
        RAW_TOKEN,
        TOKEN,
        FAILED,
        DONE
    }

    private final Supplier<AccessRules> rules;
    private final AccessGate gate;
    private Step step = Step.HANDSHAKE;
    private @Nullable ScramExchange scram;
    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

    Authentication(AccessGate gate) {
        this.rules = gate.control()::rules;
        this.gate = gate;
    }

    AccessGate gate() {
        return gate;
    }

    /** Whether the node requires a token, and the client has not sent one. */
    boolean isPending() {
        return step != Step.DONE && !gate.isIntroduced();
    }

    boolean expectsRawToken() {
        return step == Step.RAW_TOKEN;
    }

    KafkaPrincipal principal() {
        return principal;
    }

    /** Returns why the client may not use any API other than ApiVersions and those of SASL. */
    Optional<String> refusal() {
        if (gate.isIntroduced()) {
            return Optional.empty();
        }
        return Optional.of(
                step == Step.DONE
                        ? "its token or password is no longer in the tokens file"
                        : "this node requires a token; set security.protocol to SASL_PLAINTEXT or"
                                + " SASL_SSL and sasl.mechanism to PLAIN or SCRAM-SHA-512, and use the token as the"
                                + " password");
    }

    SaslHandshakeResponseData handshake(String mechanism, short version) {
        var reply = new SaslHandshakeResponseData().setMechanisms(MECHANISMS);
        if (step != Step.HANDSHAKE) {
            return reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
        }
        if (!MECHANISMS.contains(mechanism)) {
            return reply.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        scram =
                Mechanism.named(mechanism)
                        .map(one -> new ScramExchange(one, rules, gate))
                        .orElse(null);
        step = version == 0 ? Step.RAW_TOKEN : Step.TOKEN;
        return reply;
    }

    SaslAuthenticateResponseData authenticate(byte[] message) {
        var reply = new SaslAuthenticateResponseData();
        if (step != Step.TOKEN) {
            return reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                    .setErrorMessage("expected SaslHandshake before SaslAuthenticate");
        }
        Answer answer = accept(ByteBuffer.wrap(message));
        Errors error = answer.refusal() == null ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED;
        return reply.setErrorCode(error.code())
                .setErrorMessage(answer.refusal())
                .setAuthBytes(answer.reply());
    }

    /** Takes the next message of the mechanism that the handshake has chosen. */
    Answer accept(ByteBuffer message) {
        Answer answer = evaluate(message);
        if (answer.refusal() != null) {
            step = Step.FAILED;
        } else if (scram == null || scram.isComplete()) {
            step = Step.DONE;
            scram = null;
            principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, gate.name());
        }
        return answer;
    }

    private Answer evaluate(ByteBuffer message) {
        if (!rules.get().isEnforced() && rules.get().policy().users().isEmpty()) {
            return Answer.refused(
                    "this node does not use tokens; set security.protocol to PLAINTEXT or SSL");
        }
        return scram == null ? acceptPlain(message) : scram.accept(Utils.toArray(message));
    }

    /** Checks a message of RFC 4616: {@code [authorization id] NUL user name NUL password}. */
    private Answer acceptPlain(ByteBuffer message) {
        String[] parts = StandardCharsets.UTF_8.decode(message).toString().split("\0", 4);
        if (parts.length != 3) {
            return Answer.refused("expected a SASL/PLAIN message with a user name and a password");
        }
        return gate.login().introduce(parts[1], parts[2])
                ? new Answer(new byte[0], null)
                : Answer.refused(
                        "the password is neither a token nor that user's password in this node's"
                                + " tokens file");
    }
}
