package io.walrus.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.store.ObjectStores;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocationsTest {
    @ParameterizedTest
    @CsvSource({
        "s3://logs/, s3://logs",
        "S3://logs//a/B/, s3://logs/a/B",
        "s3://logs/a/?sse=AES256&path-style=true, s3://logs/a?path-style=true&sse=AES256"
    })
    void locationHasOneSpelling(String typed, String normal) {
        assertThat(ObjectStores.normalize(typed)).isEqualTo(normal);
        assertThat(ObjectStores.normalize(normal)).isEqualTo(normal);
    }

    @ParameterizedTest
    @CsvSource({
        "gs://me:hunter2@logs, s3://BUCKET/PREFIX",
        "s3:/logs, s3://BUCKET/PREFIX",
        "s3://, bucket name",
        "s3://me:hunter2/logs, bucket name",
        "s3://me:a/hunter2@logs, AWS_SECRET_ACCESS_KEY",
        "s3://logs?secret=hunter2, unknown parameter",
        "s3://logs/a&secret=hunter2, parameters start with",
        "s3://logs/a/../b, prefix",
        "s3://logs?sse=hunter2, must be AES256",
        "s3://logs?timeout-seconds=91, from 1 to 90",
        "s3://logs?sse=AES256&sse=aws:kms, twice",
        "s3://logs?sse-kms-key-id=a, needs sse=aws:kms"
    })
    void invalidLocationIsRefusedWithoutBeingQuoted(String location, String message) {
        assertThatThrownBy(() -> ObjectStores.normalize(location))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("hunter2");
    }
}
