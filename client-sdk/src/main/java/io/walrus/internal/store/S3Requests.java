package io.walrus.internal.store;

import io.walrus.internal.store.OutageRetries.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Sends the requests of a store and its uploads, and allows for the ways in which servers differ.
 * Thread-safe.
 */
final class S3Requests {
    private static final System.Logger LOG = System.getLogger(S3Requests.class.getName());

    private final S3Client client;
    private final S3Location location;
    private final S3Errors errors;
    private final OutageRetries retries;
    private final Duration outageMax;
    private final AtomicBoolean hasReportedPlaintext = new AtomicBoolean();
    private volatile boolean hasConditionalWrites;

    S3Requests(
            S3Client client,
            S3Location location,
            S3Errors errors,
            OutageRetries retries,
            Duration outageMax) {
        this.client = client;
        this.location = location;
        this.errors = errors;
        this.retries = retries;
        this.outageMax = outageMax;
        this.hasConditionalWrites =
                location.get(S3Location.Parameter.CONDITIONAL_WRITES)
                        .map(Boolean::parseBoolean)
                        .orElse(true);
    }

    /** Requests without a result. */
    interface Step {
        void run() throws IOException;
    }

    /** Sends repeatable requests, and reports the SDK's failures as refusals or outages. */
    <T> T send(String action, String key, Request<T> request) throws IOException {
        return retries.send(
                outageMax,
                () -> {
                    try {
                        return request.send();
                    } catch (RuntimeException failure) {
                        throw errors.translate(action, key, failure);
                    }
                });
    }

    void run(String action, String key, Step step) throws IOException {
        send(
                action,
                key,
                () -> {
                    step.run();
                    return true;
                });
    }

    /**
     * Fails with {@link NoSuchKeyException} also if the server denies access to an absent key. Only
     * a complete listing distinguishes that from a real refusal.
     */
    <T> T onObject(String path, Request<T> request) throws IOException {
        try {
            return request.send();
        } catch (S3Exception failure) {
            if (!S3Errors.isDenial(failure)) {
                throw failure;
            }
            if (!mayExist(path, failure)) {
                throw NoSuchKeyException.builder().build();
            }
            // The object may have been created since the first request.
            return request.send();
        }
    }

    private boolean mayExist(String path, S3Exception denial) {
        try {
            ListObjectsV2Response page =
                    client.listObjectsV2(request -> request.bucket(location.bucket()).prefix(path));
            return S3Errors.required(page.isTruncated())
                    || page.contents().stream().anyMatch(object -> object.key().equals(path));
        } catch (S3Exception failure) {
            throw S3Errors.isDenial(failure) ? denial : failure;
        }
    }

    /**
     * Warns once if the reply to a PUT lacks the encryption that the location asks for. Some
     * servers encrypt a multipart upload without confirming it.
     */
    void checkEncryption(@Nullable String confirmed) {
        if (confirmed == null
                && location.get(S3Location.Parameter.SSE).isPresent()
                && !hasReportedPlaintext.getAndSet(true)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The server of %s has not confirmed the encryption that the parameter sse asks for, so it may store the objects unencrypted. Check that it supports server-side encryption."
                            .formatted(location.url()));
        }
    }

    /** Whether the server is still believed to implement {@code If-None-Match}. */
    boolean hasConditionalWrites() {
        return hasConditionalWrites;
    }

    void stopConditionalWrites() {
        hasConditionalWrites = false;
    }
}
