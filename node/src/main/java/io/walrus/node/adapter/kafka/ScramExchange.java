package io.walrus.node.adapter.kafka;

import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.ScramVerifier;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/**
 * One SCRAM login, run by Kafka's own server. It takes two messages and a few hashes; only the
 * client derives a key from the password.
 */
final class ScramExchange {

    /** Kafka parses with regular expressions that recurse for each character of a name. */
    private static final int MESSAGE_BYTES_MAX = 1024;

    private final ScramVerifier.Mechanism mechanism;
    private final AccessGate gate;
    private final ScramSaslServer server;
    private String user = "";
    private @Nullable ScramVerifier verifier;

    ScramExchange(ScramVerifier.Mechanism mechanism, AccessGate gate) {
        this.mechanism = mechanism;
        this.gate = gate;
        var ofKafka = ScramMechanism.forMechanismName(mechanism.saslName());
        try {
            this.server = new ScramSaslServer(ofKafka, Map.of(), this::lookUp);
        } catch (NoSuchAlgorithmException everyJdkHasIt) {
            throw new IllegalStateException(everyJdkHasIt);
        }
    }

    private void lookUp(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback name) {
                user = name.getDefaultName();
            } else if (callback instanceof ScramCredentialCallback credential) {
                ScramVerifier found = gate.control().rules().verifierOf(user, mechanism);
                verifier = found;
                credential.scramCredential(
                        new ScramCredential(
                                found.salt(),
                                found.storedKey(),
                                found.serverKey(),
                                found.iterations()));
            }
        }
    }

    Authentication.Answer accept(byte[] message) {
        if (message.length > MESSAGE_BYTES_MAX) {
            return refuse("expected a SCRAM message of at most " + MESSAGE_BYTES_MAX + " bytes");
        }
        try {
            byte[] reply = server.evaluateResponse(message);
            return !server.isComplete()
                            || (verifier != null && gate.login().introduceProven(user, verifier))
                    ? new Authentication.Answer(reply, null, false)
                    : refuse(wrongCredentials());
        } catch (SaslException | RuntimeException refused) {
            return refuse(explain(String.valueOf(refused.getMessage())));
        }
    }

    /** Kafka's own messages quote what the client sent, which may be a password. */
    private String explain(String said) {
        if (said.startsWith("Invalid client credentials")) {
            return wrongCredentials();
        }
        if (said.startsWith("Invalid client nonce")) {
            return "the client's last SCRAM message has the wrong nonce; upgrade it if it uses"
                    + " librdkafka before 2.6.1, or set sasl.mechanism to PLAIN";
        }
        return "expected a %s message without channel binding, a delegation token or another authorization id"
                .formatted(mechanism.saslName());
    }

    private String wrongCredentials() {
        return "the user name and password match no %s user%s"
                .formatted(
                        mechanism.saslName(),
                        gate.login().usesOnlyTheFile() ? " in this node's tokens file" : "");
    }

    private Authentication.Answer refuse(String reason) {
        return Authentication.Answer.of(gate.login().refuse(LoginMethod.SCRAM, user, reason));
    }

    boolean isComplete() {
        return server.isComplete();
    }
}
