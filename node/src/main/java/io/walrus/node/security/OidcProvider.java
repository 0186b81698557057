package io.walrus.node.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.KeyType;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.security.access.IdentityProvider;
import io.walrus.node.task.Scheduler;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/** Verifies the signature and the claims of access tokens with Nimbus. */
final class OidcProvider implements IdentityProvider {
    /**
     * A token must not be able to choose "none", or to have a public key used as an HMAC secret.
     */
    private static final List<String> ALGORITHMS =
            List.of(
                    "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384",
                    "ES512");

    private static final Pattern TYPES = Pattern.compile("(?i)(application/)?(at\\+)?jwt");
    private static final Pattern SUBJECT = Pattern.compile("\\P{Cntrl}{1,255}");
    private static final int RSA_BITS_MIN = 2_048;

    /** The provider's clock may be this far ahead. The expiry has no such allowance. */
    private static final long SKEW_MILLIS = 60_000;

    private final OidcSettings settings;
    private final OidcKeys keys;
    private final Scheduler clock;

    private OidcProvider(OidcSettings settings, OidcKeys keys, Scheduler clock) {
        this.settings = settings;
        this.keys = keys;
        this.clock = clock;
    }

    /** Reads the saved keys, which blocks, and fetches new ones on the worker. */
    static IdentityProvider start(
            OidcSettings settings, Path directory, Scheduler clock, Executor worker) {
        var keys = new OidcKeys(settings, directory.resolve("oidc-keys.json"), clock, worker);
        keys.start();
        return new OidcProvider(settings, keys, clock);
    }

    @Override
    public Verdict verify(String token) {
        try {
            SignedJWT signed = SignedJWT.parse(token);
            JWSHeader header = signed.getHeader();
            if (!ALGORITHMS.contains(header.getAlgorithm().getName())) {
                return new Rejected("expected a token that is signed with one of " + ALGORITHMS);
            }
            if (header.getType() != null && !TYPES.matcher(header.getType().getType()).matches()) {
                return new Rejected("expected a token of the type JWT or at+jwt");
            }
            return checkSignature(signed);
        } catch (ParseException | RuntimeException malformed) {
            return new Rejected("expected an OIDC access token in the form of a signed JWT");
        }
    }

    /** Keys and addresses in the token's header are never used. */
    private Verdict checkSignature(SignedJWT token) throws ParseException {
        JWSHeader header = token.getHeader();
        JWKMatcher fitting =
                new JWKMatcher.Builder()
                        .keyType(KeyType.forAlgorithm(header.getAlgorithm()))
                        .keyID(header.getKeyID())
                        .keyUses(KeyUse.SIGNATURE, null)
                        .algorithms(header.getAlgorithm(), null)
                        .build();
        boolean isKeyKnown = false;
        for (Map.Entry<String, JWK> key : keys.current().entrySet()) {
            if (fitting.matches(key.getValue())) {
                if (isSignedWith(token, key.getValue())) {
                    return checkClaims(token.getJWTClaimsSet(), key.getKey());
                }
                isKeyKnown = header.getKeyID() != null;
            }
        }
        return isKeyKnown
                ? new Rejected("the token's signature is invalid, or its key is too short")
                : new UnknownKey();
    }

    private static boolean isSignedWith(SignedJWT token, JWK key) {
        try {
            return key instanceof RSAKey rsa
                    ? rsa.size() >= RSA_BITS_MIN && token.verify(new RSASSAVerifier(rsa))
                    : token.verify(new ECDSAVerifier(key.toECKey()));
        } catch (JOSEException | RuntimeException unsuitableKey) {
            return false;
        }
    }

    private Verdict checkClaims(JWTClaimsSet claims, String key) {
        Instant now = Instant.ofEpochMilli(clock.currentTimeMillis());
        if (!settings.issuer().equals(claims.getIssuer())) {
            return new Rejected(
                    "expected a token of the issuer %s, got %.200s"
                            .formatted(settings.issuer(), claims.getIssuer()));
        }
        if (!claims.getAudience().contains(settings.audience())) {
            return new Rejected(
                    "expected a token for the audience %s, got %.200s"
                            .formatted(settings.audience(), claims.getAudience()));
        }
        if (claims.getExpirationTime() == null) {
            return new Rejected("expected a token with an expiry in the claim 'exp'");
        }
        Instant expiry = claims.getExpirationTime().toInstant();
        if (!now.isBefore(expiry)) {
            return new Rejected(
                    "the token expired at %s; get a new one from the provider".formatted(expiry));
        }
        if (claims.getNotBeforeTime() != null
                && claims.getNotBeforeTime().toInstant().isAfter(now.plusMillis(SKEW_MILLIS))) {
            return new Rejected(
                    "the token is not valid yet; check the clocks of the provider and the node");
        }
        return claims.getClaim(settings.userClaim()) instanceof String subject
                        && SUBJECT.matcher(subject).matches()
                ? new Accepted(subject, expiry.toEpochMilli(), key)
                : new Rejected(
                        "expected a user name of 1 to 255 printable characters in the token's claim '%s'"
                                .formatted(settings.userClaim()));
    }

    @Override
    public long leftMillis(Accepted token) {
        return keys.current().containsKey(token.key())
                ? Math.max(0, token.expiryMillis() - clock.currentTimeMillis())
                : 0;
    }

    @Override
    public long nowMillis() {
        return clock.currentTimeMillis();
    }

    @Override
    public CompletionStage<Boolean> refetch() {
        return keys.refetch();
    }

    @Override
    public Optional<String> problem() {
        return keys.problem();
    }

    @Override
    public void stop() {
        keys.stop();
    }
}
