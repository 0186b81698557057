package io.walrus.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.UnknownHostException;
import java.security.InvalidAlgorithmParameterException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The advice for failures that a server on the loopback address cannot cause. Nothing is sent. */
final class S3ErrorsTest {
    private static final String ENDPOINT = "https://store.invalid";
    private static final String HINT = "s3://logs?path-style=true";

    @Test
    void pathStyleIsSuggestedOnlyWhereItMayHelp() {
        var unknown = SdkClientException.create("failed", new UnknownHostException());

        assertThat(translate(ENDPOINT, "", unknown)).hasMessageContaining(HINT);
        assertThat(translate(ENDPOINT, "", answer(404))).hasMessageContaining(HINT);
        assertThat(translate(ENDPOINT, "", answer(503))).hasMessageNotContaining(HINT);
        assertThat(translate(ENDPOINT, "?path-style=true", unknown)).hasMessageNotContaining(HINT);
        assertThat(translate("", "", unknown)).hasMessageNotContaining(HINT);
    }

    @Test
    void trustStoreWithoutAnchorsNeedsItsPassword() {
        var failure = SdkClientException.create("failed", new InvalidAlgorithmParameterException());

        assertThat(translate(ENDPOINT, "", failure)).hasMessageContaining("trustStorePassword");
    }

    private static RuntimeException answer(int status) {
        return S3Exception.builder().statusCode(status).build();
    }

    private static IOException translate(String endpoint, String query, RuntimeException failure) {
        var variables =
                Map.of(
                        "AWS_ENDPOINT_URL",
                        endpoint,
                        "AWS_REGION",
                        "moon-1",
                        "AWS_ACCESS_KEY_ID",
                        "madeupid",
                        "AWS_SECRET_ACCESS_KEY",
                        "madeupsecret");
        var settings = new AwsSettings(variables, Duration.ofSeconds(1));
        return new S3Errors(
                        S3Location.parse("s3://logs" + query),
                        settings,
                        new S3Credentials(settings))
                .translate("read", "a", failure);
    }
}
