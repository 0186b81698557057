package io.walrus.node.security;

import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.task.EscapingLogger;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Downloads a provider's public keys, with the JVM's trust store and proxy settings. It blocks. */
final class OidcEndpoint {
    private static final System.Logger LOG = EscapingLogger.named(OidcEndpoint.class.getName());
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int BODY_BYTES_MAX = 1 << 20;

    private OidcEndpoint() {}

    static JWKSet fetchKeys(OidcSettings settings) throws IOException {
        URI url =
                settings.jwksUrl().isEmpty()
                        ? discover(settings.issuer())
                        : URI.create(settings.jwksUrl());
        try {
            return usableKeysIn(get(url));
        } catch (ParseException malformed) {
            throw new IOException(
                    "expected a JSON Web Key Set at %s: %s".formatted(url, malformed.getMessage()),
                    malformed);
        }
    }

    /**
     * Skips each key that cannot be read, as RFC 7517 asks. The result replaces the known keys even
     * if it is empty, because the provider has withdrawn them.
     */
    private static JWKSet usableKeysIn(String json) throws ParseException {
        List<Object> listed = JSONObjectUtils.getJSONArray(JSONObjectUtils.parse(json), "keys");
        if (listed == null) {
            throw new ParseException("it has no member 'keys'", 0);
        }
        return new JWKSet(listed.stream().flatMap(key -> publicKeyOf(key).stream()).toList());
    }

    private static Optional<JWK> publicKeyOf(Object listed) {
        try {
            JWK key = JWK.parse(JSONObjectUtils.getJSONObject(Map.of("key", listed), "key"));
            return Optional.ofNullable(key.toPublicJWK());
        } catch (ParseException | RuntimeException unusable) {
            LOG.log(
                    System.Logger.Level.DEBUG,
                    "ignoring a key of the OIDC provider: {0}",
                    unusable.getMessage());
            return Optional.empty();
        }
    }

    private static URI discover(String issuer) throws IOException {
        URI url = URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
        try {
            Map<String, Object> document = JSONObjectUtils.parse(get(url));
            if (!issuer.equals(document.get("issuer"))) {
                throw new IOException(
                        "expected the issuer '%s' at %s, found '%.200s'"
                                .formatted(issuer, url, document.get("issuer")));
            }
            return OidcSettings.secureUrl(
                    "the provider's jwks_uri",
                    String.valueOf(document.get("jwks_uri")),
                    OidcSettings.isLoopback(url));
        } catch (ParseException malformed) {
            throw new IOException("expected a JSON object at " + url, malformed);
        }
    }

    private static String get(URI url) throws IOException {
        var connection = (HttpURLConnection) url.toURL().openConnection();
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        // A redirect could lead to an address that has not been checked.
        connection.setInstanceFollowRedirects(false);
        connection.setUseCaches(false);
        connection.setRequestProperty("Accept", "application/json, application/jwk-set+json");
        try {
            if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
                throw new IOException("expected status 200, got " + connection.getResponseCode());
            }
            return read(connection.getInputStream());
        } catch (IOException failure) {
            throw new IOException(
                    url
                            + ": "
                            + (failure instanceof UnknownHostException
                                    ? "unknown host"
                                    : failure.getMessage()),
                    failure);
        } finally {
            connection.disconnect();
        }
    }

    private static String read(InputStream in) throws IOException {
        long startNanos = System.nanoTime();
        var body = new ByteArrayOutputStream();
        var chunk = new byte[8 << 10];
        for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
            body.write(chunk, 0, count);
            if (body.size() > BODY_BYTES_MAX
                    || System.nanoTime() - startNanos > TIMEOUT_MILLIS * 1_000_000L) {
                throw new IOException(
                        "expected at most %d bytes within %d ms, but the response continues"
                                .formatted(BODY_BYTES_MAX, TIMEOUT_MILLIS));
            }
        }
        return body.toString(StandardCharsets.UTF_8);
    }
}
