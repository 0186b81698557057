package io.walrus.node.security.access;

import static io.walrus.node.options.LoginMethod.CERTIFICATE;
import static io.walrus.node.options.LoginMethod.OIDC;
import static io.walrus.node.options.LoginMethod.PASSWORD;
import static io.walrus.node.options.LoginMethod.TOKEN;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.walrus.internal.PasswordToken;
import io.walrus.internal.WebTokens;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.Identity.Source;
import io.walrus.node.security.access.IdentityProvider.Accepted;
import io.walrus.node.security.access.IdentityProvider.Rejected;
import io.walrus.node.security.access.IdentityProvider.UnknownKey;
import io.walrus.node.security.access.IdentityProvider.Verdict;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Establishes the identity of one connection, with the methods that its listener accepts. A failed
 * attempt changes nothing, and goes to the audit log. Thread-safe.
 *
 * <p>The {@code introduce} methods check on the calling thread, which takes milliseconds for a
 * password. The {@code authenticate} methods are for event loops, and may complete on another
 * thread.
 */
public final class Login {
    /**
     * With its SASL request, this fits into the frame that a Kafka client may send before login.
     */
    private static final int CREDENTIAL_CHARS_MAX = 15_000;

    /** How long a login may outlast its token while a quota delays the connection. */
    private static final long GRACE_MILLIS_MAX = 300_000;

    /** The time that a connection has after a delay to reach the renewal in its backlog. */
    private static final long CATCH_UP_MILLIS = 10_000;

    private static final long STILL_DELAYED = Long.MAX_VALUE;

    private static final String WRONG_PASSWORD = "the user name or the password is wrong";

    /**
     * The result of an attempt.
     *
     * @param refusal why it has failed, or null; it never quotes a secret
     * @param isTemporary whether the node could not decide, so that the client should try again
     */
    public record Outcome(@Nullable String refusal, boolean isTemporary) {
        private static final Outcome ACCEPTED = new Outcome(null, false);

        public boolean isAccepted() {
            return refusal == null;
        }
    }

    /** An identity, and the OIDC token with which it ends. */
    private record Session(Identity identity, @Nullable Accepted token) {}

    private final AccessControl control;
    private final LoginChecks checks;
    private final Origin origin;
    private final AtomicReference<Session> session =
            new AtomicReference<>(new Session(Identity.ANONYMOUS, null));

    private volatile long graceEndMillis;
    private volatile Runnable lastRefusal = () -> {};

    Login(AccessControl control, Origin origin) {
        this.control = control;
        this.checks = control.loginChecks();
        this.origin = origin;
        if (accepts(CERTIFICATE)) {
            origin.certificate().ifPresent(this::useCertificate);
        }
    }

    public Origin origin() {
        return origin;
    }

    /** Returns the same object until the next login, or until this one expires. */
    public Identity identity() {
        Session current = current();
        if (current.token() == null || leftMillis(current.token()) > 0) {
            return current.identity();
        }
        session.compareAndSet(
                current,
                new Session(new Identity(Source.EXPIRED, current.identity().user(), ""), null));
        return identity();
    }

    public boolean hasExpired() {
        return identity().source() == Source.EXPIRED;
    }

    /** Returns the time until the login expires, or 0 if it never does or already has. */
    public long leftMillis() {
        Accepted token = current().token();
        return token == null ? 0 : leftMillis(token);
    }

    /** A withdrawn key ends the grace period too. */
    private long leftMillis(Accepted token) {
        long validMillis = provider().leftMillis(token);
        if (validMillis > 0) {
            return validMillis;
        }
        long endMillis = Math.min(graceEndMillis, token.expiryMillis() + GRACE_MILLIS_MAX);
        return provider().leftMillis(new Accepted(token.subject(), endMillis, token.key()));
    }

    /**
     * Notes whether a quota delays the connection's requests. A renewal may follow them, so the
     * login gets a grace period, unless it has already expired. Only the connection's thread may
     * call.
     */
    public void setDelayed(boolean isDelayed) {
        if (isDelayed && leftMillis() > 0) {
            graceEndMillis = STILL_DELAYED;
        } else if (!isDelayed && graceEndMillis == STILL_DELAYED) {
            graceEndMillis = provider().nowMillis() + CATCH_UP_MILLIS;
        }
    }

    /** Returns whether the listener and the node offer a method. */
    public boolean accepts(LoginMethod method) {
        return method == LoginMethod.ANONYMOUS
                ? control.rules().admitsAnonymous(origin)
                : origin.methods().contains(method)
                        && (method != OIDC || checks.provider().isPresent());
    }

    /** Returns the names of the methods that are offered. */
    public List<String> methods() {
        return isOnlyAnonymous()
                ? List.of(nameOf(LoginMethod.ANONYMOUS))
                : Stream.of(LoginMethod.values()).filter(this::accepts).map(Login::nameOf).toList();
    }

    /** Returns whether the node needs no login, and has no users who could log in. */
    public boolean isOnlyAnonymous() {
        AccessRules rules = control.rules();
        return !rules.isEnforced()
                && rules.policy().users().isEmpty()
                && accepts(LoginMethod.ANONYMOUS);
    }

    /** Returns whether the tokens file is the only source of passwords and tokens. */
    public boolean usesOnlyTheFile() {
        AccessRules rules = control.rules();
        return rules.tokens().wantsToken()
                && rules.policy().users().isEmpty()
                && accepts(TOKEN)
                && !accepts(OIDC);
    }

    /**
     * Accepts a token of the file, a {@link PasswordToken} or an OIDC token. It does not wait for
     * the provider's keys, and an empty token is not an attempt.
     */
    public boolean introduce(String token) {
        return !token.isEmpty() && check(methodOf(token), token).isAccepted();
    }

    /** Accepts a token with any user name, or a user's name and password. */
    public boolean introduce(String user, String password) {
        return checkPlain(user, password).isAccepted();
    }

    /** Accepts a user after a proof of the verifier's password, if that is still in force. */
    public boolean introduceProven(String user, ScramVerifier verifier) {
        return accepts(LoginMethod.SCRAM) && useVerifier(user, verifier);
    }

    /** Accepts the same tokens as {@link #introduce(String)}. */
    public CompletionStage<Outcome> authenticate(String token) {
        LoginMethod method = methodOf(token);
        if (method == OIDC) {
            return authenticateBearer(token);
        }
        return method == PASSWORD && isWorthChecking(method, token)
                ? offload(method, () -> check(method, token))
                : completedStage(check(method, token));
    }

    /** Accepts the same credentials as {@link #introduce(String, String)}. */
    public CompletionStage<Outcome> authenticate(String user, String password) {
        if (accepts(TOKEN) && useFile(TokenHash.of(password))) {
            return completedStage(Outcome.ACCEPTED);
        }
        return mayBePassword(password)
                ? offload(PASSWORD, () -> checkPlain(user, password))
                : completedStage(refusePlain(user));
    }

    /** Accepts only an OIDC token, and waits for the provider if the token's key is unknown. */
    public CompletionStage<Outcome> authenticateBearer(String token) {
        if (!isWorthChecking(OIDC, token)) {
            return completedStage(check(OIDC, token));
        }
        return submit(
                OIDC,
                () -> {
                    Verdict verdict = provider().verify(token);
                    return verdict instanceof UnknownKey
                            ? provider()
                                    .refetch()
                                    .thenCompose(isFresh -> verifyAgain(token, isFresh))
                            : completedStage(useVerdict(verdict));
                });
    }

    private CompletionStage<Outcome> verifyAgain(String token, boolean hasFreshKeys) {
        return hasFreshKeys
                ? offload(OIDC, () -> useVerdict(provider().verify(token)))
                : postpone(
                        OIDC,
                        "the token's key is unknown, and this node cannot fetch the OIDC provider's keys now");
    }

    /**
     * Records a failed attempt. An unknown name is left out, since it may be a mistyped password.
     */
    public Outcome refuse(LoginMethod method, String user, String reason) {
        AccessRules rules = control.rules();
        boolean isKnown =
                rules.policy().users().containsKey(user)
                        || rules.tokens().users().containsKey(user);
        Runnable record =
                () -> control.audit().refusedLogin(origin, method, isKnown ? user : "", reason);
        lastRefusal = record;
        record.run();
        return new Outcome(reason, false);
    }

    /** Records the latest failed attempt again, for a repetition that was not checked anew. */
    void repeatRefusal() {
        lastRefusal.run();
    }

    /** Records an attempt that is too malformed to have a method. */
    public void refuseMalformed(String reason) {
        control.audit().refusedAttempt(origin, "log in", reason);
    }

    private LoginMethod methodOf(String token) {
        if (control.rules().tokens().ofHash(TokenHash.of(token)).isPresent()) {
            return TOKEN;
        }
        if (PasswordToken.parse(token).isPresent()) {
            return PASSWORD;
        }
        return checks.provider().isPresent() && WebTokens.looksLikeOne(token) ? OIDC : TOKEN;
    }

    private boolean isWorthChecking(LoginMethod method, String credential) {
        return accepts(method) && credential.length() <= CREDENTIAL_CHARS_MAX;
    }

    private Outcome check(LoginMethod method, String token) {
        if (!accepts(method)) {
            return refuse(
                    method,
                    "",
                    "this listener does not accept the login method %s; use one of %s"
                            .formatted(nameOf(method), methods()));
        }
        if (method != OIDC && isFromOidc(identity())) {
            return refuse(
                    method,
                    "",
                    "this connection has logged in with OIDC; open a new connection to log in as another user");
        }
        if (method == TOKEN) {
            return useFile(TokenHash.of(token))
                    ? Outcome.ACCEPTED
                    : refuse(TOKEN, "", unknownToken());
        }
        if (token.length() > CREDENTIAL_CHARS_MAX) {
            return refuse(
                    method,
                    "",
                    "expected a token of at most %d characters, got %d"
                            .formatted(CREDENTIAL_CHARS_MAX, token.length()));
        }
        if (method == PASSWORD) {
            return checkPassword(PasswordToken.parse(token).orElseThrow());
        }
        Verdict verdict = provider().verify(token);
        if (verdict instanceof UnknownKey) {
            provider().refetch();
        }
        return useVerdict(verdict);
    }

    private String unknownToken() {
        if (control.rules().tokens().wantsToken()) {
            return "the token is not in this node's tokens file";
        }
        return accepts(LoginMethod.ANONYMOUS)
                ? "the token is not recognized; this node does not require one"
                : "the token is not recognized, and this node has no tokens file; use another login method";
    }

    /**
     * The file's users are only for Kafka clients. Refusing them sooner would reveal their names.
     */
    private Outcome checkPassword(PasswordToken given) {
        String user = given.user();
        Optional<ScramVerifier> proved = matching(user, given.password());
        return proved.isPresent()
                        && !control.rules().tokens().users().containsKey(user)
                        && useVerifier(user, proved.get())
                ? Outcome.ACCEPTED
                : refuse(PASSWORD, user, WRONG_PASSWORD);
    }

    private Outcome checkPlain(String user, String password) {
        return (accepts(TOKEN) && useFile(TokenHash.of(password)))
                        || matching(user, password)
                                .map(proved -> useVerifier(user, proved))
                                .orElse(false)
                ? Outcome.ACCEPTED
                : refusePlain(user);
    }

    private Outcome refusePlain(String user) {
        if (!accepts(PASSWORD)) {
            return refuse(TOKEN, "", unknownToken());
        }
        return refuse(
                PASSWORD,
                user,
                usesOnlyTheFile()
                        ? "the password is neither a token nor that user's password in this node's tokens file"
                        : WRONG_PASSWORD);
    }

    /** A failure costs one derivation for each mechanism, whichever verifiers the user has. */
    private Optional<ScramVerifier> matching(String user, String password) {
        AccessRules rules = control.rules();
        return mayBePassword(password)
                ? Stream.of(ScramVerifier.Mechanism.values())
                        .map(mechanism -> rules.verifierOf(user, mechanism))
                        .filter(verifier -> verifier.matches(password))
                        .findFirst()
                : Optional.empty();
    }

    /** Clients with a revoked token retry in a loop, which should not cost derivations. */
    private boolean mayBePassword(String password) {
        AccessRules rules = control.rules();
        return isWorthChecking(PASSWORD, password)
                && (!rules.policy().users().isEmpty()
                        || (!rules.tokens().users().isEmpty() && !NewToken.looksLikeOne(password)));
    }

    private CompletionStage<Outcome> offload(LoginMethod method, Supplier<Outcome> check) {
        return submit(method, () -> completedStage(check.get()));
    }

    private CompletionStage<Outcome> submit(
            LoginMethod method, Supplier<CompletionStage<Outcome>> check) {
        try {
            return CompletableFuture.supplyAsync(
                            check, method == OIDC ? checks.signatures() : checks.passwords())
                    .thenCompose(outcome -> outcome);
        } catch (RejectedExecutionException full) {
            return postpone(method, "too many logins are waiting on this node");
        }
    }

    private CompletionStage<Outcome> postpone(LoginMethod method, String reason) {
        refuse(method, "", reason);
        return completedStage(new Outcome(reason + "; try again later", true));
    }

    private void useCertificate(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        Optional<String> user = checks.certificates().userOf(subject);
        if (user.isPresent()) {
            use(new Identity(Source.CERTIFICATE, user.get(), ""), null);
        } else {
            refuse(CERTIFICATE, "", "--tls-principal-rules gives no usable name for " + subject);
        }
    }

    private Outcome useVerdict(Verdict verdict) {
        if (verdict instanceof Accepted token) {
            return use(new Identity(Source.OIDC, Identity.OIDC_PREFIX + token.subject(), ""), token)
                    ? Outcome.ACCEPTED
                    : refuse(
                            OIDC,
                            "",
                            "expected a new token for %s, got one for another user; open a new connection"
                                    .formatted(identity().user()));
        }
        return refuse(
                OIDC,
                "",
                verdict instanceof Rejected rejected
                        ? rejected.reason()
                        : "the token is not signed with a key of the OIDC provider");
    }

    private boolean useVerifier(String user, ScramVerifier verifier) {
        String credential = verifier.text();
        return useFile(Tokens.loginOf(user, verifier))
                || (control.rules()
                                .policy()
                                .users()
                                .getOrDefault(user, Map.of())
                                .containsValue(credential)
                        && use(new Identity(Source.METADATA, user, credential), null));
    }

    private boolean useFile(String credential) {
        return control.rules()
                .tokens()
                .ofHash(credential)
                .map(entry -> Identity.TOKEN_PREFIX + entry.name())
                .map(user -> use(new Identity(Source.TOKENS_FILE, user, credential), null))
                .orElse(false);
    }

    /**
     * An OIDC login can only be renewed, because a renewal overtakes the requests in flight. The
     * lock orders concurrent attempts.
     */
    private synchronized boolean use(Identity proved, @Nullable Accepted token) {
        Identity before = identity();
        if (isFromOidc(before) && !before.user().equals(proved.user())) {
            return false;
        }
        session.set(new Session(proved, token));
        return true;
    }

    private static boolean isFromOidc(Identity identity) {
        return identity.source() == Source.OIDC || identity.source() == Source.EXPIRED;
    }

    private Session current() {
        return Objects.requireNonNull(session.get());
    }

    private IdentityProvider provider() {
        return checks.provider().orElseThrow();
    }

    private static String nameOf(LoginMethod method) {
        return method.name().toLowerCase(Locale.ROOT);
    }
}
