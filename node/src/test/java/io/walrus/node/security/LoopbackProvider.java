package io.walrus.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** An OIDC provider on the loopback address, which publishes keys and signs tokens. */
final class LoopbackProvider implements AutoCloseable {
    final ECKey key = newKey("first");
    final AtomicInteger fetches = new AtomicInteger();
    volatile List<JWK> published = List.of(key);
    volatile boolean isDown;

    /** Replaces the document with the keys, unless it is empty. */
    volatile String keysText = "";

    private final HttpServer server;

    LoopbackProvider() {
        try {
            server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        server.createContext("/", this::answer);
        server.createContext("/moved", this::redirect);
        server.start();
    }

    private void answer(HttpExchange exchange) throws IOException {
        boolean isForKeys = exchange.getRequestURI().getPath().equals("/keys");
        fetches.addAndGet(isForKeys ? 1 : 0);
        String body =
                isForKeys
                        ? (keysText.isEmpty() ? new JWKSet(published).toString() : keysText)
                        : JsonObject.of("issuer", issuer(), "jwks_uri", issuer() + "/keys")
                                .encode();
        try (exchange) {
            exchange.sendResponseHeaders(isDown ? 503 : 200, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    private void redirect(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().set("Location", issuer() + "/keys");
            exchange.sendResponseHeaders(302, -1);
        }
    }

    String issuer() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    JsonObject claims(String subject, long expiryMillis) {
        return JsonObject.of(
                "iss", issuer(), "aud", "walrus", "sub", subject, "exp", expiryMillis / 1_000);
    }

    String token(String subject, long lifetimeMillis) {
        return sign(key, claims(subject, System.currentTimeMillis() + lifetimeMillis));
    }

    static ECKey newKey(String id) {
        try {
            return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
        } catch (JOSEException failure) {
            throw new IllegalStateException(failure);
        }
    }

    static String sign(JWK key, JsonObject claims) {
        var header =
                new JWSHeader.Builder(
                        key instanceof RSAKey ? JWSAlgorithm.RS256 : JWSAlgorithm.ES256);
        var token =
                new JWSObject(header.keyID(key.getKeyID()).build(), new Payload(claims.encode()));
        try {
            token.sign(
                    key instanceof RSAKey rsa
                            ? new RSASSASigner(rsa)
                            : new ECDSASigner(key.toECKey()));
        } catch (JOSEException failure) {
            throw new IllegalStateException(failure);
        }
        return token.serialize();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
