package io.walrus.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import io.walrus.it.store.BucketServer.Feature;
import io.walrus.node.command.doctor.DoctorReport;
import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;

/** The contract, and what only a bucket does, against a real server. */
@Tag("slow")
class BucketContractTest extends StoreContract {
    @RegisterExtension static final BucketServer SERVER = BucketServer.chosen();

    private final String location = SERVER.newLocation();

    @Override
    ObjectStore open() throws IOException {
        return ObjectStores.open(location, SERVER.environment());
    }

    @ParameterizedTest
    @CsvSource({"10, PUT /", LARGE + ", POST /\\S+uploadId="})
    void createSucceedsIfItsReplyIsLost(int size, String request) throws IOException {
        try (var proxy = new LostReplyProxy(SERVER.port(), request);
                var proxied =
                        ObjectStores.open(location, BucketServer.environment(proxy.port(), dir))) {
            proxied.create("a", bytes(size));
            assertThat(proxy.hasMatched()).isTrue();
        }
        assertThat(store.list("")).containsExactly(new ObjectStore.Item("a", size));
    }

    @Test
    void retryDoesNotClaimAnotherWritersEqualObject() throws IOException {
        store.create("lock", bytes(10));
        try (var proxy = new LostReplyProxy(SERVER.port(), "PUT /");
                var proxied =
                        ObjectStores.open(location, BucketServer.environment(proxy.port(), dir))) {
            assertThatThrownBy(() -> proxied.create("lock", bytes(10)))
                    .matches(failure -> StoreException.is(Kind.EXISTS, failure));
        }
    }

    @Test
    void closingAbortsAnUpload() throws IOException {
        var request =
                ListMultipartUploadsRequest.builder()
                        .bucket(BucketServer.BUCKET)
                        .prefix(pathOf("a"))
                        .build();
        try (S3Client client = SERVER.newClient()) {
            try (var upload = store.create("a")) {
                upload.write(new byte[LARGE]);
                assertThat(client.listMultipartUploads(request).uploads()).hasSize(1);
            }
            assertThat(client.listMultipartUploads(request).uploads()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, LARGE})
    void serverEncryptsOnRequestOrTheLogWarnsOnce(int size) throws IOException {
        byte[] bytes = bytes(size);
        var logger = (Logger) LoggerFactory.getLogger("io.walrus.internal.store");
        var warnings = new ListAppender<ILoggingEvent>();
        warnings.start();
        logger.addAppender(warnings);
        String withEncryption = location + (location.contains("?") ? "&" : "?") + "sse=AES256";
        try (var encrypted = ObjectStores.open(withEncryption, SERVER.environment());
                S3Client client = SERVER.newClient()) {
            encrypted.create("a", bytes);
            encrypted.create("b", bytes(1));
            var head =
                    client.headObject(
                            request -> request.bucket(BucketServer.BUCKET).key(pathOf("a")));
            boolean encrypts = SERVER.has(Feature.ENCRYPTION);
            assertThat(head.serverSideEncryptionAsString()).isEqualTo(encrypts ? "AES256" : null);
            assertThat(warnings.list)
                    .hasSize(encrypts ? 0 : 1)
                    .allMatch(one -> one.getFormattedMessage().contains("unencrypted"));
        } finally {
            logger.detachAppender(warnings);
        }
        assertThat(store.read("a", size - 5, 5))
                .isEqualTo(Arrays.copyOfRange(bytes, size - 5, size));
    }

    @ParameterizedTest
    @ValueSource(strings = {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"})
    void wrongKeyIsRefused(String variable) throws IOException {
        Map<String, String> environment = SERVER.environment();
        environment.put(variable, "mistyped");
        try (var refused = ObjectStores.open(location, environment)) {
            for (int size : List.of(1, 4 << 20, LARGE)) {
                assertThatThrownBy(() -> refused.create("a", new byte[size]))
                        .matches(failure -> StoreException.is(Kind.REFUSED, failure))
                        .hasMessageContaining("check " + variable)
                        .hasMessageNotContaining("mistyped");
            }
        }
    }

    @Test
    void wrongBucketIsNotAMissingObject() throws IOException {
        try (var refused = ObjectStores.open("s3://absent/x", SERVER.environment())) {
            assertThatThrownBy(() -> refused.list("")).hasMessageContaining("create the bucket");
            assertThatThrownBy(() -> refused.read("a"))
                    .matches(failure -> StoreException.is(Kind.REFUSED, failure))
                    .hasMessageContaining("create the bucket");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "AWS_ACCESS_KEY_ID, InvalidAccessKeyId|No such key",
        "AWS_SECRET_ACCESS_KEY, SignatureDoesNotMatch|Invalid signature"
    })
    void doctorNamesTheWrongKey(String variable, String reason) {
        assertThat(doctor(location, Map.of(variable, "mistyped")))
                .startsWith("hurts")
                .containsPattern(reason)
                .contains("check " + variable)
                .containsOnlyOnce("cannot")
                .doesNotContain("mistyped", BucketServer.SECRET);
    }

    @Test
    void doctorReportsAWrongBucketWithoutCreatingIt() {
        assertThat(doctor("s3://mistyped/x", Map.of()))
                .startsWith("hurts")
                .contains("NoSuchBucket", "create the bucket");
        try (S3Client client = SERVER.newClient()) {
            assertThat(client.listBuckets().buckets())
                    .noneMatch(bucket -> bucket.name().equals("mistyped"));
        }
    }

    @Test
    void doctorPassesAndLeavesNoObject() throws IOException {
        assertThat(doctor(location, Map.of())).startsWith("ok");
        assertThat(store.list("")).isEmpty();
    }

    @Test
    void doctorNamesAWrongRegionIfTheServerChecksIt() {
        assertThat(doctor(location, Map.of("AWS_REGION", "eu-west-3")))
                .matches(SERVER.has(Feature.ANY_REGION) ? "ok.*" : "hurts.*set AWS_REGION.*");
    }

    @Test
    void doctorNamesTheParameterForAServerThatIgnoresConditions() {
        assertThat(doctor(location.split("\\?", -1)[0], Map.of()))
                .matches(
                        SERVER.has(Feature.CONDITIONAL_WRITES)
                                ? "ok.*"
                                : "note.*conditional-writes=false.*");
    }

    private static String doctor(String location, Map<String, String> changed) {
        Map<String, String> environment = SERVER.environment();
        environment.putAll(changed);
        var report = new DoctorReport();
        report.checkObjectStore(location, environment);
        return report.lines().get(0);
    }

    private String pathOf(String key) {
        return URI.create(location).getPath().substring(1) + "/" + key;
    }
}
