package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/**
 * Writes one object, with a single PUT if it fits into one part. It holds at most one part in
 * memory.
 *
 * <p>If the reply to the last request is lost, its retry finds that the object exists. The object
 * therefore carries a random id, by which its writer recognizes it. Equal content would not prove
 * that, since two writers of a lock may write the same bytes.
 */
final class S3Upload implements ObjectStore.Upload {
    private static final int PART_BYTES = 8 << 20;
    private static final int PARTS_MAX = 10_000;
    private static final String WRITER = "walrus-writer";

    private final S3Client client;
    private final S3Errors errors;
    private final S3Location location;
    private final String key;
    private final String path;
    private final @Nullable String ifNoneMatch;
    private final String writer = UUID.randomUUID().toString();
    private final List<CompletedPart> parts = new ArrayList<>();

    /** Hashing a whole part at once would keep a processor from appends for several time slices. */
    private final MessageDigest digest = newMd5();

    private byte[] buffer = new byte[0];
    private int buffered;
    private boolean hasEnded;

    /** Present while the server has an unfinished multipart upload. */
    private @Nullable String uploadId;

    S3Upload(S3Client client, S3Errors errors, S3Location location, String key, boolean replaces) {
        this.client = client;
        this.errors = errors;
        this.location = location;
        this.key = key;
        this.path = location.resolve(key);
        this.ifNoneMatch = replaces ? null : "*";
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        requireOpen();
        try {
            for (int position = 0; position < bytes.length; ) {
                if (buffered == PART_BYTES) {
                    sendPart();
                }
                position += fill(bytes, position);
            }
        } catch (RuntimeException failure) {
            hasEnded = true;
            throw errors.translate("write", key, failure);
        }
    }

    @Override
    public void commit() throws IOException {
        requireOpen();
        hasEnded = true;
        try {
            finish();
            uploadId = null;
        } catch (RuntimeException failure) {
            throw errors.translate("write", key, failure);
        }
    }

    @Override
    public void close() throws IOException {
        String unfinished = uploadId;
        uploadId = null;
        hasEnded = true;
        buffer = new byte[0];
        try {
            if (unfinished != null) {
                abort(client, location.bucket(), path, unfinished);
            }
        } catch (RuntimeException failure) {
            throw errors.translate("abort the upload of", key, failure);
        }
    }

    static void abort(S3Client client, String bucket, String path, String uploadId) {
        try {
            client.abortMultipartUpload(
                    request -> request.bucket(bucket).key(path).uploadId(uploadId));
        } catch (NoSuchUploadException ended) {
            // An earlier attempt, or another client, has ended it.
        }
    }

    private int fill(byte[] bytes, int position) {
        int count = Math.min(bytes.length - position, PART_BYTES - buffered);
        if (buffered + count > buffer.length) {
            buffer =
                    Arrays.copyOf(
                            buffer,
                            Math.min(PART_BYTES, Math.max(buffered + count, 2 * buffer.length)));
        }
        System.arraycopy(bytes, position, buffer, buffered, count);
        digest.update(bytes, position, count);
        buffered += count;
        return count;
    }

    private void finish() throws StoreException {
        try {
            if (uploadId == null) {
                put();
            } else {
                sendPart();
                complete();
            }
        } catch (S3Exception failure) {
            boolean exists =
                    S3Errors.hasStatus(failure, 412)
                            || S3Errors.hasCode(failure, "PreconditionFailed");
            if (exists || S3Errors.hasCode(failure, "NoSuchUpload")) {
                if (storedWriter().orElseThrow(() -> failure).equals(writer)) {
                    return;
                }
                if (exists) {
                    throw new StoreException(
                            Kind.EXISTS, location.url() + "/" + key + " already exists");
                }
            } else if (S3Errors.hasCode(failure, "") && failure.statusCode() < 500) {
                // The JDK discards the text of a refusal that precedes a large body. If the bucket
                // or the key is wrong, this request fails with that text.
                client.listObjectsV2(
                        request -> request.bucket(location.bucket()).prefix(path).maxKeys(1));
            }
            throw failure;
        }
    }

    private void put() {
        var request =
                PutObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .ifNoneMatch(ifNoneMatch)
                        .metadata(Map.of(WRITER, writer))
                        .contentMD5(md5());
        location.get(S3Location.Parameter.SSE).ifPresent(request::serverSideEncryption);
        location.get(S3Location.Parameter.SSE_KMS_KEY_ID).ifPresent(request::ssekmsKeyId);
        S3Errors.required(client.putObject(request.build(), body()).eTag());
    }

    private String begin() {
        var request =
                CreateMultipartUploadRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .metadata(Map.of(WRITER, writer));
        location.get(S3Location.Parameter.SSE).ifPresent(request::serverSideEncryption);
        location.get(S3Location.Parameter.SSE_KMS_KEY_ID).ifPresent(request::ssekmsKeyId);
        return S3Errors.required(client.createMultipartUpload(request.build()).uploadId());
    }

    private void sendPart() {
        int number = parts.size() + 1;
        if (number > PARTS_MAX) {
            throw SdkClientException.create("an object can have at most 10,000 parts of 8 MiB");
        }
        if (uploadId == null) {
            uploadId = begin();
        }
        var request =
                UploadPartRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .uploadId(uploadId)
                        .partNumber(number)
                        .contentMD5(md5());
        String tag = S3Errors.required(client.uploadPart(request.build(), body()).eTag());
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        buffered = 0;
    }

    private void complete() {
        var request =
                CompleteMultipartUploadRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .uploadId(uploadId)
                        .ifNoneMatch(ifNoneMatch)
                        .multipartUpload(upload -> upload.parts(parts));
        S3Errors.required(client.completeMultipartUpload(request.build()).eTag());
    }

    /** Returns nothing if there is no object, and an empty id if another program wrote it. */
    private Optional<String> storedWriter() {
        try {
            HeadObjectResponse head =
                    client.headObject(request -> request.bucket(location.bucket()).key(path));
            // Servers differ in the case of this name, which only the lookup of a header ignores.
            return Optional.of(
                    head.sdkHttpResponse().firstMatchingHeader("x-amz-meta-" + WRITER).orElse(""));
        } catch (NoSuchKeyException absent) {
            return Optional.empty();
        }
    }

    private RequestBody body() {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(buffer, 0, buffered),
                buffered,
                "application/octet-stream");
    }

    /** Returns the hash of the buffer, and starts that of the next part. */
    private String md5() {
        return Base64.getEncoder().encodeToString(digest.digest());
    }

    private static MessageDigest newMd5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException(missing);
        }
    }

    private void requireOpen() throws IOException {
        if (hasEnded) {
            throw new IOException("the upload of " + key + " has failed or ended; start a new one");
        }
    }
}
