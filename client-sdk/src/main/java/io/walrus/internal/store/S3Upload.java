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
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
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
    private final S3Requests requests;
    private final S3Location location;
    private final String key;
    private final String path;
    private final boolean replaces;
    private final String writer = UUID.randomUUID().toString();
    private final List<CompletedPart> parts = new ArrayList<>();

    /** Hashing a whole part at once would keep a processor from appends for several time slices. */
    private final MessageDigest digest = newMd5();

    private byte[] buffer = new byte[0];
    private int buffered;
    private boolean hasEnded;

    /** Present while the server has an unfinished multipart upload. */
    private @Nullable String uploadId;

    S3Upload(
            S3Client client,
            S3Requests requests,
            S3Location location,
            String key,
            boolean replaces) {
        this.client = client;
        this.requests = requests;
        this.location = location;
        this.key = key;
        this.path = location.resolve(key);
        this.replaces = replaces;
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
        } catch (IOException failure) {
            hasEnded = true;
            throw failure;
        }
    }

    @Override
    public void commit() throws IOException {
        requireOpen();
        hasEnded = true;
        if (uploadId != null) {
            sendPart();
        }
        String md5 = md5();
        requests.run("write", key, () -> finish(md5));
        uploadId = null;
    }

    @Override
    public void close() throws IOException {
        String unfinished = uploadId;
        uploadId = null;
        hasEnded = true;
        buffer = new byte[0];
        if (unfinished != null) {
            requests.run(
                    "abort the upload of",
                    key,
                    () -> abort(client, location.bucket(), path, unfinished));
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

    private void finish(String md5) throws IOException {
        try {
            if (replaces) {
                publish(md5, null);
            } else if (!requests.hasConditionalWrites() || !publishConditionally(md5)) {
                publishUnlessFound(md5);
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
                    throw alreadyExists();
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

    /** Returns false if the server does not implement the request. */
    private boolean publishConditionally(String md5) {
        try {
            publish(md5, "*");
            return true;
        } catch (S3Exception failure) {
            if (S3Errors.hasStatus(failure, 501) || S3Errors.hasCode(failure, "NotImplemented")) {
                return false;
            }
            throw failure;
        }
    }

    private void publishUnlessFound(String md5) throws IOException {
        Optional<String> found = storedWriter();
        if (found.isEmpty()) {
            publish(md5, null);
            // Only this success shows that it was the condition which the server did not implement.
            requests.stopConditionalWrites();
        } else if (!found.get().equals(writer)) {
            throw alreadyExists();
        }
    }

    private void publish(String md5, @Nullable String ifNoneMatch) {
        if (uploadId == null) {
            put(md5, ifNoneMatch);
        } else {
            complete(ifNoneMatch);
        }
    }

    private StoreException alreadyExists() {
        return new StoreException(Kind.EXISTS, location.url() + "/" + key + " already exists");
    }

    private void put(String md5, @Nullable String ifNoneMatch) {
        var request =
                PutObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .ifNoneMatch(ifNoneMatch)
                        .metadata(Map.of(WRITER, writer))
                        .contentMD5(md5);
        location.get(S3Location.Parameter.SSE).ifPresent(request::serverSideEncryption);
        location.get(S3Location.Parameter.SSE_KMS_KEY_ID).ifPresent(request::ssekmsKeyId);
        var response = client.putObject(request.build(), body());
        S3Errors.required(response.eTag());
        requests.checkEncryption(response.serverSideEncryptionAsString());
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

    private void sendPart() throws IOException {
        int number = parts.size() + 1;
        if (number > PARTS_MAX) {
            throw new IOException(
                    "cannot write " + key + ": an object can have at most 10,000 parts of 8 MiB");
        }
        if (uploadId == null) {
            uploadId = requests.send("write", key, this::begin);
        }
        var request =
                UploadPartRequest.builder()
                        .bucket(location.bucket())
                        .key(path)
                        .uploadId(uploadId)
                        .partNumber(number)
                        .contentMD5(md5());
        String tag = requests.send("write", key, () -> upload(request.build()));
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        buffered = 0;
    }

    private String upload(UploadPartRequest part) {
        return S3Errors.required(client.uploadPart(part, body()).eTag());
    }

    private void complete(@Nullable String ifNoneMatch) {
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
    private Optional<String> storedWriter() throws IOException {
        var request = HeadObjectRequest.builder().bucket(location.bucket()).key(path).build();
        try {
            HeadObjectResponse head = requests.onObject(path, () -> client.headObject(request));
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
