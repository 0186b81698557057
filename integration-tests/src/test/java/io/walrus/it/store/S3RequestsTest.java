package io.walrus.it.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.OutageRetries;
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
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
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
    private static final String LISTING =
            "<R><IsTruncated>%s</IsTruncated><Contents><Key>%s</Key><Size>1</Size></Contents></R>";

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
        environment = BucketServer.environment(server.getAddress().getPort(), dir);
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
        assertThat(authorization()).contains(BucketServer.KEY_ID, "/us-east-1/");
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
                        .formatted(code, BucketServer.SECRET);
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

    /** These are the replies of {@code rclone serve s3}, before and after its first upload. */
    @ParameterizedTest
    @CsvSource({
        "404, <Error><Code>NoSuchUpload</Code></Error>",
        "200, <ListMultipartUploadsResult><Bucket>logs</Bucket></ListMultipartUploadsResult>"
    })
    void objectIsDeletedIfTheStoreReportsNoUploadsInItsOwnWay(int status, String body)
            throws IOException {
        var methods = new CopyOnWriteArrayList<String>();
        handler =
                exchange -> {
                    methods.add(exchange.getRequestMethod());
                    if (exchange.getRequestMethod().equals("GET")) {
                        reply(exchange, status, body);
                    } else {
                        accept(exchange);
                    }
                };
        try (var store = open("")) {
            store.discardUploads("a");
            store.delete("a");
        }
        assertThat(methods).containsExactly("GET", "GET", "DELETE");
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
    void commandOutlastsAnOutageOfEachRequest() throws IOException {
        var bucket = new OneObject();
        // The SDK itself does not retry this status, so only the command's own retries can help.
        handler =
                exchange -> {
                    if (requests.size() % 2 == 1) {
                        reply(exchange, 507, "");
                    } else {
                        bucket.handle(exchange);
                    }
                };
        var warnings = new ArrayList<String>();
        try (var store =
                ObjectStores.open("s3://logs/x", environment, new OutageRetries(warnings::add))) {
            store.create("a", new byte[StoreContract.LARGE]);
            store.replace("a", "abc".getBytes(UTF_8));
            assertThat(sent("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
            assertThat(store.read("a")).isNotEmpty();
            assertThat(store.list("")).hasSize(1);
            store.discardUploads("a");
        }
        assertThat(warnings).first().asString().contains("up to 60 seconds", "HTTP 507");
    }

    @Test
    void neitherANodeNorARefusedCommandWaits() throws IOException {
        try (var node = open("");
                var command =
                        ObjectStores.open(
                                "s3://logs/x", environment, new OutageRetries(warning -> {}))) {
            handler = exchange -> reply(exchange, 507, "");
            assertThatThrownBy(() -> node.read("a")).isExactlyInstanceOf(IOException.class);
            handler = exchange -> reply(exchange, 401, "");
            assertThatThrownBy(() -> command.read("a")).isInstanceOf(StoreException.class);
        }
        assertThat(requests).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1 << 20, StoreContract.LARGE})
    void serverWithoutConditionalWritesKeepsAnExistingObject(int size) throws IOException {
        var bucket = new OneObject();
        handler =
                exchange -> {
                    if (exchange.getRequestHeaders().containsKey("If-None-Match")) {
                        reply(exchange, 501, "<Error><Code>NotImplemented</Code></Error>");
                    } else {
                        bucket.handle(exchange);
                    }
                };
        try (var store = open("")) {
            store.create("a", new byte[size]);
            assertThatThrownBy(() -> store.create("a", new byte[1]))
                    .matches(failure -> StoreException.is(Kind.EXISTS, failure));
        }
        assertThat(requests).filteredOn(headers -> headers.containsKey("If-None-Match")).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "AccessDenied, 200, false, x/ab, NOT_FOUND",
        "AccessDenied, 200, false, x/a, REFUSED",
        "AccessDenied, 200, true, x/ab, REFUSED",
        "AccessDenied, 403, false, x/ab, REFUSED",
        "InvalidObjectState, 200, false, x/ab, REFUSED"
    })
    void deniedObjectIsAbsentOnlyIfAWholeListingLacksIt(
            String code, int listStatus, boolean isTruncated, String listed, Kind kind)
            throws IOException {
        handler =
                exchange -> {
                    if (exchange.getRequestURI().getQuery() == null) {
                        reply(exchange, 403, "<Error><Code>" + code + "</Code></Error>");
                    } else {
                        reply(exchange, listStatus, LISTING.formatted(isTruncated, listed));
                    }
                };
        try (var store = open("")) {
            assertThatThrownBy(() -> store.read("a"))
                    .matches(failure -> StoreException.is(kind, failure));
        }
    }

    @Test
    void unusableBundleDoesNotStopAStoreThatNeedsNone() throws IOException {
        environment.put("AWS_CA_BUNDLE", dir.resolve("absent").toString());

        assertThat(authorization()).startsWith("AWS4-HMAC-SHA256");
    }

    @Test
    void privateAuthorityIsTrustedThroughItsBundle() throws Exception {
        Path bundle = dir.resolve("ca.pem");
        server.stop(0);
        var https =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server = https;
        https.setHttpsConfigurator(new HttpsConfigurator(selfSigned(bundle)));
        https.createContext("/", handler);
        https.start();
        environment.put("AWS_ENDPOINT_URL", "https://127.0.0.1:" + https.getAddress().getPort());
        assertThatThrownBy(this::authorization)
                .hasMessageContaining("set AWS_CA_BUNDLE")
                .matches(failure -> StoreException.is(Kind.REFUSED, failure));
        environment.put("AWS_CA_BUNDLE", dir.resolve("mistyped").toString());
        assertThatThrownBy(this::authorization).hasMessageContaining("set AWS_CA_BUNDLE");

        environment.put("AWS_CA_BUNDLE", bundle.toString());

        try (var store = open("")) {
            store.create("a", new byte[1]);
        }
    }

    private SSLContext selfSigned(Path pem) throws Exception {
        String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        Path file = dir.resolve("server.p12");
        var command = new ArrayList<>(List.of(keytool, "-genkeypair", "-keyalg", "EC"));
        command.addAll(List.of("-alias", "s3", "-dname", "CN=s3", "-ext", "san=ip:127.0.0.1"));
        command.addAll(List.of("-keystore", file.toString(), "-storepass", "madeup"));
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        KeyStore store = KeyStore.getInstance(file.toFile(), "madeup".toCharArray());
        String encoded =
                Base64.getMimeEncoder().encodeToString(store.getCertificate("s3").getEncoded());
        Files.write(
                pem, List.of("-----BEGIN CERTIFICATE-----", encoded, "-----END CERTIFICATE-----"));
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, "madeup".toCharArray());
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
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

    /** A bucket that denies access to the key x/a until that has been written. */
    private static final class OneObject implements HttpHandler {
        private volatile boolean exists;

        @Override
        public void handle(HttpExchange exchange) throws IOException {
            String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
            String method = exchange.getRequestMethod();
            exchange.getResponseHeaders().add("ETag", "tag");
            if (method.startsWith("P")) {
                if (query.isEmpty() || (method.equals("POST") && query.contains("uploadId"))) {
                    exists = true;
                }
                reply(
                        exchange,
                        200,
                        method.equals("PUT")
                                ? ""
                                : "<R><UploadId>1</UploadId><ETag>tag</ETag></R>");
            } else if (query.isEmpty()) {
                reply(exchange, exists ? 200 : 403, method.equals("GET") ? "content" : "");
            } else {
                reply(exchange, 200, LISTING.formatted(false, exists ? "x/a" : "x/ab"));
            }
        }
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
