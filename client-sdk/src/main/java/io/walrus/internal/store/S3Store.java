package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Keeps objects below a prefix of a bucket, on any server that implements the S3 API. */
final class S3Store implements ObjectStore {
    private static final int DEFAULT_TIMEOUT_SECONDS = 20;
    private static final int OUTAGE_TIMEOUTS_MAX = 3;
    private static final int READ_BYTES_MAX = 1 << 30;
    private static final Pattern CONTENT_RANGE =
            Pattern.compile("bytes (\\d{1,18})-\\d+/(\\d{1,18})");

    /**
     * A larger body waits for the server's consent. Otherwise, a refusal would arrive as a broken
     * connection.
     */
    private static final long UNANNOUNCED_BYTES_MAX = 64 << 10;

    private final S3Location location;
    private final S3Credentials credentials;
    private final S3Requests requests;
    private final S3Client client;

    private S3Store(
            S3Location location,
            Map<String, String> environment,
            Duration timeout,
            OutageRetries retries) {
        var settings = new AwsSettings(environment, timeout);
        this.location = location;
        S3ClientBuilder builder = settings.configure(S3Client.builder(), "s3");
        this.credentials = new S3Credentials(settings);
        // Many servers reject the SDK's newer checksums and chunked bodies. All know Content-MD5.
        var dialect =
                S3Configuration.builder()
                        .pathStyleAccessEnabled(settings.usesPathStyle(location))
                        .chunkedEncodingEnabled(false)
                        .expectContinueThresholdInBytes(UNANNOUNCED_BYTES_MAX);
        this.client =
                builder.credentialsProvider(credentials)
                        .serviceConfiguration(dialect.build())
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .build();
        var errors = new S3Errors(location, settings, credentials);
        this.requests =
                new S3Requests(
                        client,
                        location,
                        errors,
                        retries,
                        timeout.multipliedBy(OUTAGE_TIMEOUTS_MAX));
    }

    static ObjectStore open(
            S3Location location, Map<String, String> environment, OutageRetries retries)
            throws StoreException {
        int seconds =
                location.get(S3Location.Parameter.TIMEOUT_SECONDS)
                        .map(Integer::parseInt)
                        .orElse(DEFAULT_TIMEOUT_SECONDS);
        try {
            return new S3Store(location, environment, Duration.ofSeconds(seconds), retries);
        } catch (IllegalArgumentException | SdkException invalid) {
            throw new StoreException(
                    Kind.REFUSED, "cannot open " + location.url() + ": " + invalid.getMessage());
        }
    }

    @Override
    public Upload create(String key) {
        return new S3Upload(client, requests, location, key, false);
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        try (var upload = new S3Upload(client, requests, location, key, true)) {
            upload.write(bytes);
            upload.commit();
        }
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        String path = location.resolve(key);
        return requests.send(
                "read",
                key,
                () -> {
                    try {
                        return requests.onObject(path, () -> get(reader, path, position, length));
                    } catch (NoSuchKeyException absent) {
                        throw new StoreException(
                                Kind.NOT_FOUND, this + "/" + key + " does not exist");
                    }
                });
    }

    private <T> T get(RangeReader<T> reader, String path, long position, int length)
            throws IOException {
        // HTTP has no empty ranges.
        int asked = Math.max(1, length);
        var request =
                GetObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .range("bytes=" + position + "-" + (position + asked - 1));
        try {
            // The timeouts and retries cover the body only if it is read within the call.
            return client.getObject(
                    request.build(),
                    (response, body) ->
                            readBody(reader, body, bytesDue(response, position, length)));
        } catch (RuntimeException failure) {
            if (S3Errors.hasStatus(failure, 416)) {
                return reader.read(InputStream.nullInputStream(), 0);
            }
            throw failure;
        }
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        return list(prefix, null);
    }

    @Override
    public List<Item> listChildren(String prefix) throws IOException {
        return list(prefix, "/");
    }

    private List<Item> list(String prefix, @Nullable String delimiter) throws IOException {
        var request =
                ListObjectsV2Request.builder()
                        .bucket(location.bucket())
                        .prefix(location.resolve(prefix))
                        .delimiter(delimiter);
        return requests.send("list", prefix, () -> listPages(request.build()));
    }

    private List<Item> listPages(ListObjectsV2Request request) {
        var items = new ArrayList<Item>();
        for (ListObjectsV2Response page : client.listObjectsV2Paginator(request)) {
            if (S3Errors.required(page.isTruncated())) {
                S3Errors.required(page.nextContinuationToken());
            }
            // Some servers and consoles represent a folder by an empty object.
            page.contents().stream()
                    .filter(object -> !object.key().endsWith("/"))
                    .map(this::itemOf)
                    .forEach(items::add);
            for (var folder : page.commonPrefixes()) {
                items.add(new Item(folder.prefix().substring(location.prefix().length()), 0));
            }
        }
        items.sort(Comparator.comparing(Item::key));
        return items;
    }

    @Override
    public void delete(String key) throws IOException {
        String path = location.resolve(key);
        requests.run("delete", key, () -> deleteWithUploads(path));
    }

    private void deleteWithUploads(String path) {
        try {
            // In the other order, an upload could complete between the two steps.
            abortUploads(path);
            client.deleteObject(request -> request.bucket(location.bucket()).key(path));
        } catch (RuntimeException failure) {
            if (!S3Errors.hasCode(failure, "NoSuchKey")) {
                throw failure;
            }
        }
    }

    @Override
    public void discardUploads(String key) throws IOException {
        String path = location.resolve(key);
        requests.run("abort the uploads of", key, () -> abortUploads(path));
    }

    @Override
    public void close() {
        client.close();
        credentials.close();
    }

    @Override
    public String toString() {
        return location.url();
    }

    private void abortUploads(String path) {
        var request = ListMultipartUploadsRequest.builder().bucket(location.bucket()).prefix(path);
        try {
            for (var page : client.listMultipartUploadsPaginator(request.build())) {
                abortUploadsIn(page, path);
            }
        } catch (RuntimeException failure) {
            // Some stores refuse the listing until the bucket has had its first upload.
            if (!S3Errors.hasCode(failure, "NoSuchUpload")) {
                throw failure;
            }
        }
    }

    private void abortUploadsIn(ListMultipartUploadsResponse page, String path) {
        // Some stores omit IsTruncated from a complete listing, but they name the bucket.
        if (page.bucket() == null) {
            S3Errors.required(page.isTruncated());
        }
        for (MultipartUpload upload : page.uploads()) {
            if (upload.key().equals(path)) {
                S3Upload.abort(client, location.bucket(), path, upload.uploadId());
            }
        }
    }

    private Item itemOf(S3Object object) {
        return new Item(object.key().substring(location.prefix().length()), object.size());
    }

    /** Uses the object's size rather than the body's, so that a short response is noticed. */
    private static int bytesDue(GetObjectResponse response, long position, int length) {
        Matcher range =
                CONTENT_RANGE.matcher(Objects.requireNonNullElse(response.contentRange(), ""));
        long size;
        if (range.matches() && Long.parseLong(range.group(1)) == position) {
            size = Long.parseLong(range.group(2));
        } else if (response.sdkHttpResponse().statusCode() == 200 && position == 0) {
            // A proxy's own page has no ETag.
            S3Errors.required(response.eTag());
            size = S3Errors.required(response.contentLength());
        } else {
            throw SdkClientException.create(
                    "expected the bytes from " + position + ", got a different range");
        }
        long due = Math.min(length, size - position);
        if (due > READ_BYTES_MAX) {
            throw SdkClientException.create("expected at most 1 GiB, got " + due + " bytes");
        }
        return (int) due;
    }

    private static <T> T readBody(RangeReader<T> reader, InputStream body, int bytesDue) {
        try {
            return reader.read(body, bytesDue);
        } catch (IOException broken) {
            throw RetryableException.create(
                    "the response is incomplete: " + broken.getMessage(), broken);
        }
    }
}
