package io.walrus.it.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the S3 client sends, and how it treats responses that a healthy server does not give. */
@Tag("slow")
class S3RequestsTest {
    @TempDir Path dir;
    private HttpServer server;
    private Map<String, String> environment;
    private final List<Headers> requests = new CopyOnWriteArrayList<>();
    private volatile HttpHandler handler = S3RequestsTest::accept;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    requests.add(exchange.getRequestHeaders());
                    handler.handle(exchange);
                });
        server.start();
        environment = SeaweedFs.environment(server.getAddress().getPort(), dir);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void smallObjectIsOneCheckedConditionalPut() throws IOException {
        try (var store = open("?sse=aws:kms&sse-kms-key-id=alias/logs")) {
            store.create("a", "abc".getBytes(UTF_8));
        }
        assertThat(requests).hasSize(1);
        assertThat(sent("If-None-Match")).isEqualTo("*");
        assertThat(sent("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
        assertThat(sent("x-amz-server-side-encryption")).isEqualTo("aws:kms");
        assertThat(sent("x-amz-server-side-encryption-aws-kms-key-id")).isEqualTo("alias/logs");
    }

    @Test
    void profileSuppliesWhatTheVariablesOmit() throws IOException {
        Files.writeString(dir.resolve("config"), "[profile logs]\nregion = moon-1\n");
        Files.writeString(
                dir.resolve("credentials"),
                "[logs]\naws_access_key_id = fromfile\naws_secret_access_key = madeup\n");
        environment.put("AWS_PROFILE", "logs");
        assertThat(authorization()).contains(SeaweedFs.KEY_ID, "/us-east-1/");
        environment.keySet().removeAll(Set.of("AWS_ACCESS_KEY_ID", "AWS_REGION"));
        assertThat(authorization()).contains("fromfile", "/moon-1/");
        environment.put("AWS_PROFILE", "mistyped");
        assertThatThrownBy(this::authorization).hasMessageContaining("no such profile");
    }

    @Test
    void openStoreUsesRotatedKeys() throws IOException {
        String profile = "[default]\naws_secret_access_key = madeup\naws_access_key_id = ";
        Path file = Files.writeString(dir.resolve("credentials"), profile + "first");
        environment.remove("AWS_ACCESS_KEY_ID");
        try (var store = open("")) {
            store.create("a", new byte[1]);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> {
                                Files.writeString(file, profile + "rotated");
                                store.create("a", new byte[1]);
                                assertThat(sent("Authorization")).contains("rotated");
                            });
        }
    }

    @Test
    void webIdentityIsExchangedForCredentials() throws IOException {
        environment.remove("AWS_ACCESS_KEY_ID");
        environment.put("AWS_ROLE_ARN", "arn:aws:iam::000000000000:role/madeup");
        environment.put(
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                Files.writeString(dir.resolve("token"), "madeup").toString());
        String credentials =
                """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>assumed</AccessKeyId><SecretAccessKey>madeup</SecretAccessKey>
                <SessionToken>session</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                """;
        handler =
                exchange -> {
                    handler = S3RequestsTest::accept;
                    reply(exchange, 200, credentials);
                };
        assertThat(authorization()).contains("assumed");
        assertThat(sent("x-amz-security-token")).isEqualTo("session");
    }

    @ParameterizedTest
    @CsvSource({
        "301, PermanentRedirect, true, 'region, moon-1'",
        "400, AuthorizationHeaderMalformed, true, AWS_REGION",
        "403, AccessDenied, true, permissions",
        "404, NoSuchBucket, true, create the bucket",
        "404, '', false, try again",
        "500, InternalError, false, try again"
    })
    void errorHasItsCauseButNoSecret(int status, String code, boolean isRefusal, String advice)
            throws IOException {
        environment.put("AWS_SESSION_TOKEN", "madeuptoken");
        String error =
                "<Error><Code>%s</Code><Message>madeuptoken %s</Message></Error>"
                        .formatted(code, SeaweedFs.SECRET);
        handler =
                exchange -> {
                    exchange.getResponseHeaders().add("x-amz-bucket-region", "moon-1");
                    reply(exchange, status, error);
                };
        try (var store = open("")) {
            assertThatThrownBy(() -> store.read("a"))
                    .hasMessageContainingAll("s3://logs/x/a", code, advice)
                    .hasMessageNotContaining("madeup")
                    .hasNoCause()
                    .matches(
                            failure ->
                                    isRefusal
                                            ? StoreException.is(Kind.REFUSED, failure)
                                            : !(failure instanceof StoreException));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "206, bytes 2-5/9, 4, ab",
        "206, bytes 2-3/9, 2, ab",
        "206, bytes 0-3/9, 4, abcd",
        "200, '', 4, abcd"
    })
    void truncatedOrWrongRangeIsAnOutage(int status, String range, int length, String body)
            throws IOException {
        handler =
                exchange -> {
                    exchange.getResponseHeaders().add("Content-Range", range);
                    exchange.sendResponseHeaders(status, length);
                    try (OutputStream out = exchange.getResponseBody()) {
                        out.write(body.getBytes(UTF_8));
                        out.flush();
                    }
                };
        try (var store = open("")) {
            assertThatThrownBy(() -> store.read("a", 2, 4)).isExactlyInstanceOf(IOException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<html/>", "<ListBucketResult><IsTruncated>false</IsTruncated>"})
    void incompleteSuccessIsAnOutage(String body) throws IOException {
        handler = exchange -> reply(exchange, 200, body);
        try (var store = open("")) {
            assertThatThrownBy(() -> store.list("")).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> store.read("a")).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> store.delete("a")).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> store.create("a", new byte[1]))
                    .isExactlyInstanceOf(IOException.class);
        }
    }

    @Test
    void listReadsEveryPage() throws IOException {
        String page =
                "<R><IsTruncated>%s</IsTruncated>%s"
                        + "<Contents><Key>x/%s</Key><Size>1</Size></Contents></R>";
        String first =
                page.formatted(true, "<NextContinuationToken>more</NextContinuationToken>", "a");
        String last = page.formatted(false, "", "b");
        handler =
                exchange ->
                        reply(
                                exchange,
                                200,
                                exchange.getRequestURI().getQuery().contains("more")
                                        ? last
                                        : first);
        try (var store = open("")) {
            assertThat(store.list("")).map(ObjectStore.Item::key).containsExactly("a", "b");
        }
    }

    @Test
    void uploadCannotBeCommittedAfterAFailedWrite() throws IOException {
        handler = exchange -> reply(exchange, 403, "");
        try (var store = open("");
                var upload = store.create("a")) {
            assertThatThrownBy(() -> upload.write(new byte[StoreContract.LARGE]))
                    .isInstanceOf(IOException.class);
            handler = S3RequestsTest::accept;
            assertThatThrownBy(upload::commit).hasMessageContaining("start a new one");
        }
    }

    @Test
    void silentServerIsAnOutage() throws IOException {
        handler = exchange -> {};
        try (var store = open("?timeout-seconds=1")) {
            assertThatThrownBy(() -> store.read("a"))
                    .isExactlyInstanceOf(IOException.class)
                    .hasMessageMatching(".*time(d )?out.*");
        }
    }

    @Test
    void endpointWithCredentialsIsRefused() {
        environment.put(
                "AWS_ENDPOINT_URL", "http://me:hunter2@127.0.0.1:" + server.getAddress().getPort());
        assertThatThrownBy(this::authorization)
                .hasMessageContaining("without credentials")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void onlyABucketNeedsTheSdk() throws Exception {
        URL[] classes = {ObjectStores.class.getProtectionDomain().getCodeSource().getLocation()};
        try (var loader = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
            Class<?> stores = loader.loadClass(ObjectStores.class.getName());
            var open = stores.getMethod("open", String.class, Map.class);
            assertThat(stores.getMethod("normalize", String.class).invoke(null, "s3://logs/"))
                    .isEqualTo("s3://logs");
            assertThat(open.invoke(null, dir.toString(), environment)).isNotNull();
            assertThatThrownBy(() -> open.invoke(null, "s3://logs", environment))
                    .cause()
                    .hasMessageContaining("add the dependencies s3, sts and");
        }
    }

    private ObjectStore open(String query) throws IOException {
        return ObjectStores.open("s3://logs/x" + query, environment);
    }

    private String authorization() throws IOException {
        try (var store = open("")) {
            store.create("a", new byte[1]);
        }
        return sent("Authorization");
    }

    private String sent(String header) {
        return String.valueOf(requests.get(requests.size() - 1).getFirst(header));
    }

    private static void accept(HttpExchange exchange) throws IOException {
        exchange.getResponseHeaders().add("ETag", "\"tag\"");
        reply(exchange, 200, "");
    }

    private static void reply(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
            if (!body.isEmpty()) {
                exchange.getResponseBody().write(body.getBytes(UTF_8));
            }
        }
    }
}
