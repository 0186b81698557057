package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.net.URI;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;

/**
 * Turns the SDK's failures into refusals and outages. The results have no cause, because a server's
 * message may quote the credentials.
 */
final class S3Errors {
    private static final int REASON_CHARS_MAX = 400;
    private static final String CHECK_REGION = "set AWS_REGION to the bucket's region";

    private final S3Location location;
    private final String server;
    private final S3Credentials credentials;

    S3Errors(S3Location location, AwsSettings settings, S3Credentials credentials) {
        this.location = location;
        this.server =
                settings.endpoint("s3").map(URI::toString).orElse("Amazon S3")
                        + " in "
                        + settings.region();
        this.credentials = credentials;
    }

    IOException translate(String action, String key, RuntimeException failure) {
        String message =
                "cannot %s %s/%s at %s: %s"
                        .formatted(action, location.url(), key, server, reason(failure));
        Optional<String> advice =
                failure instanceof AwsServiceException answer ? advice(answer) : Optional.empty();
        return advice.isPresent()
                ? new StoreException(Kind.REFUSED, message + "; " + advice.get())
                : new IOException(message + "; check the server and its address, and try again");
    }

    static boolean hasCode(Throwable failure, String code) {
        return failure instanceof AwsServiceException answer && codeOf(answer).equals(code);
    }

    static boolean hasStatus(Throwable failure, int status) {
        return failure instanceof AwsServiceException answer && answer.statusCode() == status;
    }

    static String summarize(AwsServiceException answer) {
        return ("HTTP " + answer.statusCode() + " " + codeOf(answer)).strip();
    }

    /** The SDK takes a response that ends after its headers for a result without fields. */
    static <T> T required(@Nullable T field) {
        if (field == null) {
            throw SdkClientException.create("the response is incomplete, or is not from S3");
        }
        return field;
    }

    private String reason(RuntimeException failure) {
        String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        if (failure instanceof AwsServiceException answer) {
            text =
                    summarize(answer)
                            + details(answer)
                                    .map(AwsErrorDetails::errorMessage)
                                    .map(" (%s)"::formatted)
                                    .orElse("");
        }
        text =
                credentials
                        .redact(text)
                        .replaceAll("\\p{Cc}+", " ")
                        .replaceAll(" \\(SDK Attempt Count: \\d+\\)", "");
        return text.substring(0, Math.min(text.length(), REASON_CHARS_MAX));
    }

    /** Returns what an operator has to do, or nothing if the failure may be temporary. */
    private static Optional<String> advice(AwsServiceException answer) {
        if (answer.isThrottlingException()) {
            return Optional.empty();
        }
        return Optional.ofNullable(
                switch (codeOf(answer)) {
                    case "NoSuchBucket", "InvalidBucketName" ->
                            "create the bucket, or correct its name or AWS_ENDPOINT_URL";
                    case "InvalidAccessKeyId" -> "check AWS_ACCESS_KEY_ID or the profile";
                    case "SignatureDoesNotMatch" -> "check AWS_SECRET_ACCESS_KEY or the profile";
                    case "ExpiredToken", "InvalidToken" -> "renew AWS_SESSION_TOKEN or the profile";
                    case "RequestTimeTooSkewed" -> "correct this machine's clock";
                    case "InvalidObjectState" ->
                            "restore the object from its archive storage class";
                    case "AuthorizationHeaderMalformed",
                            "IllegalLocationConstraintException",
                            "InvalidRegion" ->
                            regionAdvice(answer);
                    case "RequestTimeout", "BadDigest", "IncompleteBody" -> null;
                    default -> adviceByStatus(answer);
                });
    }

    private static @Nullable String adviceByStatus(AwsServiceException answer) {
        return switch (answer.statusCode()) {
            case 301, 307 -> regionAdvice(answer);
            case 401, 403 -> "check the credentials, and their permissions for this bucket";
            case 400, 405, 501 ->
                    "check the location's parameters, and that the server supports this request";
            default -> null;
        };
    }

    private static String regionAdvice(AwsServiceException answer) {
        return details(answer)
                .map(AwsErrorDetails::sdkHttpResponse)
                .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
                .filter(region -> region.matches("[a-z0-9-]{1,40}"))
                .map(region -> CHECK_REGION + ", " + region)
                .orElse(CHECK_REGION);
    }

    private static String codeOf(AwsServiceException answer) {
        return details(answer).map(AwsErrorDetails::errorCode).orElse("");
    }

    private static Optional<AwsErrorDetails> details(AwsServiceException answer) {
        return Optional.ofNullable(answer.awsErrorDetails());
    }
}
