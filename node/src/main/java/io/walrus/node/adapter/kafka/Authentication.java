package io.walrus.node.adapter.kafka;

import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.ConnectionShare;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.Login;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The SASL exchange of one connection, on its event loop. A connection has one attempt, with PLAIN,
 * SCRAM or OAUTHBEARER. Only the last expires, and the same user may repeat it (KIP-368).
 */
final class Authentication {
    static final String EXPIRED =
            "its OIDC token has expired, or the provider has withdrawn the token's key";

    private static final String PLAIN = "PLAIN";
    private static final String OAUTHBEARER = "OAUTHBEARER";
    private static final List<String> MECHANISMS =
            List.of(PLAIN, Mechanism.SHA_256.saslName(), Mechanism.SHA_512.saslName(), OAUTHBEARER);

    /** The client's message in RFC 7628. The authorization id and all extensions are ignored. */
    private static final Pattern BEARER =
            Pattern.compile(
                    "[ny],[^,]*+,(?=\\x01).*?\\x01auth=(?i:Bearer) ++([^\\x01]++)\\x01",
                    Pattern.DOTALL);

    /** Kafka's Java client converts the lifetime to nanoseconds, which must not overflow. */
    private static final long LIFETIME_MILLIS_MAX = Duration.ofDays(365).toMillis();

    /**
     * The answer to one SASL message.
     *
     * @param refusal why the login has failed, or null; it never quotes the message
     * @param isTemporary whether to close without a reply, because clients never retry after an
     *     error
     */
    @SuppressWarnings("ArrayRecordComponent") // Answers are passed on, and never compared.
    record Answer(byte[] reply, @Nullable String refusal, boolean isTemporary) {
        static Answer of(Login.Outcome outcome) {
            return new Answer(new byte[0], outcome.refusal(), outcome.isTemporary());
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

    private final AccessGate gate;
    private final Login login;
    private final ConnectionShare share;
    private Step step = Step.HANDSHAKE;
    private String mechanism = "";
    private boolean hasLoggedIn;
    private @Nullable ScramExchange scram;
    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

    Authentication(AccessGate gate, IntSupplier freeConnections) {
        this.share = new ConnectionShare(gate, freeConnections);
        this.gate = gate;
        this.login = gate.login();
        if (login.identity().source() == Identity.Source.CERTIFICATE) {
            onLogin();
        }
    }

    ConnectionShare share() {
        return share;
    }

    AccessGate gate() {
        return gate;
    }

    /** Whether the listener requires a login, and the client has not completed one. */
    boolean isPending() {
        return !hasLoggedIn && !gate.isIntroduced();
    }

    /** Any thread may ask. */
    boolean hasExpired() {
        return login.hasExpired();
    }

    boolean expectsRawToken() {
        return step == Step.RAW_TOKEN;
    }

    boolean expectsAuthenticate() {
        return step == Step.TOKEN;
    }

    KafkaPrincipal principal() {
        return principal;
    }

    /** Returns why the client may not use any API other than ApiVersions and those of SASL. */
    Optional<String> refusal() {
        if (hasLoggedIn && step != Step.HANDSHAKE && step != Step.DONE) {
            return Optional.of("expected SaslAuthenticate after SaslHandshake");
        }
        if (gate.isIntroduced()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (login.identity().source()) {
                    case NONE -> loginAdvice();
                    case TOKENS_FILE -> "its token or password is no longer in the tokens file";
                    case EXPIRED -> EXPIRED;
                    case METADATA, CERTIFICATE, OIDC -> "its login is no longer valid on this node";
                });
    }

    private String loginAdvice() {
        if (login.usesOnlyTheFile()) {
            return "this node requires a token; set security.protocol to SASL_PLAINTEXT or SASL_SSL and sasl.mechanism to PLAIN or SCRAM-SHA-512, and use the token as the password";
        }
        return mechanisms().isEmpty()
                ? "this listener requires a login with one of " + login.methods()
                : "this listener requires a login; set security.protocol to SASL_PLAINTEXT or SASL_SSL, and sasl.mechanism to one of "
                        + mechanisms();
    }

    private List<String> mechanisms() {
        return MECHANISMS.stream()
                .filter(
                        name ->
                                login.accepts(methodOf(name))
                                        || (name.equals(PLAIN) && login.accepts(LoginMethod.TOKEN)))
                .toList();
    }

    private static LoginMethod methodOf(String mechanism) {
        return switch (mechanism) {
            case PLAIN -> LoginMethod.PASSWORD;
            case OAUTHBEARER -> LoginMethod.OIDC;
            default -> LoginMethod.SCRAM;
        };
    }

    /** Returns why a connection is closed after a failed handshake. */
    String badHandshake() {
        return "expected a single SASL handshake, with sasl.mechanism set to one of "
                + mechanisms();
    }

    SaslHandshakeResponseData handshake(String wanted, short version) {
        var reply = new SaslHandshakeResponseData().setMechanisms(mechanisms());
        boolean isRenewal =
                step == Step.DONE
                        && version > 0
                        && mechanism.equals(OAUTHBEARER)
                        && wanted.equals(OAUTHBEARER);
        if (step != Step.HANDSHAKE && !isRenewal) {
            login.refuseMalformed(badHandshake());
            return reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
        }
        if (!reply.mechanisms().contains(wanted)) {
            if (MECHANISMS.contains(wanted)) {
                login.refuse(methodOf(wanted), "", "this listener does not accept " + wanted);
            } else {
                login.refuseMalformed(badHandshake());
            }
            return reply.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        mechanism = wanted;
        scram = Mechanism.named(wanted).map(one -> new ScramExchange(one, gate)).orElse(null);
        step = version == 0 ? Step.RAW_TOKEN : Step.TOKEN;
        return reply;
    }

    /** Takes the next message of the chosen mechanism, and completes on the event loop. */
    CompletionStage<Answer> accept(ByteBuffer message, Executor eventLoop) {
        CompletableFuture<Answer> answer = evaluate(message).toCompletableFuture();
        return answer.isDone()
                ? answer.thenApply(this::advance)
                : answer.thenApplyAsync(this::advance, eventLoop);
    }

    SaslAuthenticateResponseData replyOf(Answer answer) {
        boolean isAccepted = answer.refusal() == null;
        boolean expires = isAccepted && mechanism.equals(OAUTHBEARER);
        return new SaslAuthenticateResponseData()
                .setErrorCode((isAccepted ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED).code())
                .setErrorMessage(answer.refusal())
                .setAuthBytes(answer.reply())
                .setSessionLifetimeMs(
                        expires
                                ? Math.max(1, Math.min(LIFETIME_MILLIS_MAX, login.leftMillis()))
                                : 0);
    }

    private Answer advance(Answer answer) {
        if (answer.refusal() != null) {
            step = Step.FAILED;
        } else if (scram == null || scram.isComplete()) {
            Optional<String> excess = share.charge();
            if (excess.isPresent()) {
                step = Step.FAILED;
                return new Answer(new byte[0], excess.get(), true);
            }
            step = Step.DONE;
            scram = null;
            onLogin();
        }
        return answer;
    }

    private void onLogin() {
        hasLoggedIn = true;
        principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, gate.name());
    }

    private CompletionStage<Answer> evaluate(ByteBuffer message) {
        if (login.isOnlyAnonymous()) {
            return refuse(
                    "this node does not use tokens; set security.protocol to PLAINTEXT or SSL");
        }
        if (message.remaining() > RequestLimits.UNAUTHENTICATED_BYTES_MAX) {
            return refuse(
                    "expected a SASL message of at most %d bytes, got %d"
                            .formatted(
                                    RequestLimits.UNAUTHENTICATED_BYTES_MAX, message.remaining()));
        }
        if (scram != null) {
            return CompletableFuture.completedStage(scram.accept(Utils.toArray(message)));
        }
        String text = StandardCharsets.UTF_8.decode(message).toString();
        return mechanism.equals(PLAIN) ? acceptPlain(text) : acceptBearer(text);
    }

    /** Checks a message of RFC 4616: {@code [authorization id] NUL user name NUL password}. */
    private CompletionStage<Answer> acceptPlain(String message) {
        String[] parts = message.split("\0", 4);
        return parts.length == 3
                ? login.authenticate(parts[1], parts[2]).thenApply(Answer::of)
                : refuse("expected a SASL/PLAIN message with a user name and a password");
    }

    private CompletionStage<Answer> acceptBearer(String message) {
        Matcher bearer = BEARER.matcher(message);
        return bearer.lookingAt()
                ? login.authenticateBearer(bearer.group(1)).thenApply(Answer::of)
                : refuse("expected a SASL/OAUTHBEARER message with a bearer token");
    }

    private CompletionStage<Answer> refuse(String reason) {
        return CompletableFuture.completedStage(
                Answer.of(login.refuse(methodOf(mechanism), "", reason)));
    }
}
