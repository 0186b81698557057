package io.walrus.node.kafka;

import io.walrus.node.access.AccessGate;
import io.walrus.node.access.AccessRules;
import io.walrus.node.access.Right;
import io.walrus.node.kafka.api.KafkaRights;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The SASL exchange of one connection, and the rights that follow from it. The only mechanism is
 * PLAIN, with a token as the password, because the node stores only the hashes of tokens.
 *
 * <p>The exchange runs on the event loop. Any thread may ask for the rights.
 */
final class Authentication implements KafkaRights {

    private static final String PLAIN = "PLAIN";

    private enum Step {
        HANDSHAKE,
        /** After version 0 of the handshake, the token comes in a frame without a header. */
        RAW_TOKEN,
        TOKEN,
        DONE
    }

    private final Supplier<AccessRules> rules;
    private final AccessGate gate;
    private Step step = Step.HANDSHAKE;
    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

    Authentication(Supplier<AccessRules> rules) {
        this.rules = rules;
        this.gate = new AccessGate(rules);
    }

    /** Whether the node requires a token, and the client has not sent one. */
    boolean isPending() {
        return step != Step.DONE && rules.get().wantsToken();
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
                        ? "its token is no longer in the tokens file"
                        : "this node requires a token; set security.protocol to SASL_PLAINTEXT or"
                                + " SASL_SSL and sasl.mechanism to PLAIN, and use the token as the"
                                + " password");
    }

    SaslHandshakeResponseData handshake(String mechanism, short version) {
        var reply = new SaslHandshakeResponseData().setMechanisms(List.of(PLAIN));
        if (step != Step.HANDSHAKE) {
            return reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
        }
        if (!mechanism.equals(PLAIN)) {
            return reply.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        step = version == 0 ? Step.RAW_TOKEN : Step.TOKEN;
        return reply;
    }

    SaslAuthenticateResponseData authenticate(byte[] message) {
        var reply = new SaslAuthenticateResponseData();
        if (step != Step.TOKEN) {
            return reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                    .setErrorMessage("expected SaslHandshake before SaslAuthenticate");
        }
        String refusal = accept(ByteBuffer.wrap(message)).orElse(null);
        Errors error = refusal == null ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED;
        return reply.setErrorCode(error.code()).setErrorMessage(refusal);
    }

    /**
     * Checks a message of RFC 4616, {@code [authorization id] NUL user name NUL password}, and
     * returns why it is refused. The token alone identifies the client.
     */
    Optional<String> accept(ByteBuffer message) {
        String[] parts = StandardCharsets.UTF_8.decode(message).toString().split("\0", 4);
        if (parts.length != 3) {
            return Optional.of("expected a SASL/PLAIN message with a user name and a password");
        }
        if (!gate.introduce(parts[2])) {
            return Optional.of(
                    rules.get().wantsToken()
                            ? "the password is not a token in this node's tokens file"
                            : "this node does not use tokens; set security.protocol to PLAINTEXT"
                                    + " or SSL");
        }
        step = Step.DONE;
        principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, gate.name());
        return Optional.empty();
    }

    @Override
    public boolean mayRead(String topic) {
        return gate.may(Right.READ, topic);
    }

    @Override
    public boolean mayWrite(String topic) {
        return gate.may(Right.WRITE, topic);
    }

    @Override
    public boolean mayAdminister(String topic) {
        return gate.may(Right.ADMIN, topic);
    }

    @Override
    public boolean mayAdministerAll() {
        return gate.mayAdministerAll();
    }
}
