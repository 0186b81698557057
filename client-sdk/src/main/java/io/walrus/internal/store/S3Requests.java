package io.walrus.internal.store;

import io.walrus.internal.store.OutageRetries.Request;
import java.io.IOException;
import java.time.Duration;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Sends the requests of a store and its uploads, and allows for the ways in which servers differ.
 * Thread-safe.
 */
final class S3Requests {
    private final S3Client client;
    private final S3Location location;
    private final S3Errors errors;
    private final OutageRetries retries;
    private final Duration outageMax;
    private volatile boolean hasConditionalWrites = true;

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

    /** Whether the server is still believed to implement {@code If-None-Match}. */
    boolean hasConditionalWrites() {
        return hasConditionalWrites;
    }

    void stopConditionalWrites() {
        hasConditionalWrites = false;
    }
}
