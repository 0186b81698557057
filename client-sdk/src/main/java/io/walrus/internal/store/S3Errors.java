package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.InvalidAlgorithmParameterException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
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
    private static final String INCOMPLETE = "the response is incomplete, or is not from S3";
    private static final String CHECK_KEY_ID = "check AWS_ACCESS_KEY_ID or the profile";
    private static final String CHECK_SECRET = "check AWS_SECRET_ACCESS_KEY or the profile";
    private static final String CHECK_REGION = "set AWS_REGION to the bucket's region";

    private static final String TRUST_SERVER =
            "check the server's certificate, and for a private authority set AWS_CA_BUNDLE to its PEM file, or give javax.net.ssl.trustStore its trustStorePassword";

    private final S3Location location;
    private final String server;
    private final S3Credentials credentials;

    /** Whether the bucket is in the host name of a server that may not expect it there. */
    private final boolean mayNeedPathStyle;

    S3Errors(S3Location location, AwsSettings settings, S3Credentials credentials) {
        this.location = location;
        this.server =
                settings.endpoint("s3").map(URI::toString).orElse("Amazon S3")
                        + " in "
                        + settings.region();
        this.credentials = credentials;
        this.mayNeedPathStyle =
                settings.endpoint("s3").isPresent() && !settings.usesPathStyle(location);
    }

    IOException translate(String action, String key, RuntimeException failure) {
        String message =
                "cannot %s %s/%s at %s: %s"
                        .formatted(action, location.url(), key, server, reason(failure));
        Optional<String> advice =
                failure instanceof AwsServiceException answer
                        ? advice(answer)
                        : trustAdvice(failure);
        String hint =
                mayNeedPathStyle && mayBeMisaddressed(failure)
                        ? "; if the server does not support buckets in host names, add the parameter path-style=true, as in '%s?path-style=true'"
                                .formatted(location.url())
                        : "";
        return advice.isPresent()
                ? new StoreException(Kind.REFUSED, message + "; " + advice.get() + hint)
                : new IOException(
                        message + "; check the server and its address, and try again" + hint);
    }

    /** Whether the server has refused a request without blaming the credentials. */
    static boolean isDenial(AwsServiceException answer) {
        return answer.statusCode() == 403
                && Set.of("AccessDenied", "Forbidden", "").contains(codeOf(answer));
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
            throw SdkClientException.create(INCOMPLETE);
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

    /** A trust store without its password has no anchors, which is an invalid parameter. */
    private static Optional<String> trustAdvice(Throwable failure) {
        return hasCause(failure, CertificateException.class)
                        || hasCause(failure, InvalidAlgorithmParameterException.class)
                ? Optional.of(TRUST_SERVER)
                : Optional.empty();
    }

    /** The host name may be unknown or uncertified, or the server may take the key for a bucket. */
    private static boolean mayBeMisaddressed(Throwable failure) {
        if (failure instanceof AwsServiceException answer) {
            return Set.of(400, 404, 405).contains(answer.statusCode());
        }
        return hasCause(failure, UnknownHostException.class)
                || hasCause(failure, CertificateException.class)
                || String.valueOf(failure.getMessage()).contains(INCOMPLETE);
    }

    private static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(type::isInstance);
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
                    case "InvalidAccessKeyId" -> CHECK_KEY_ID;
                    case "SignatureDoesNotMatch" -> CHECK_SECRET;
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
            case 401, 403 -> denialAdvice(answer);
            case 400, 405, 501 ->
                    "check the location's parameters, and that the server supports this request";
            default -> null;
        };
    }

    /** Garage has one code for all denials, and gives the reason only in its message. */
    private static String denialAdvice(AwsServiceException answer) {
        String message = details(answer).map(AwsErrorDetails::errorMessage).orElse("");
        if (message.startsWith("Forbidden: No such key")) {
            return CHECK_KEY_ID;
        }
        return message.startsWith("Forbidden: Invalid signature")
                ? CHECK_SECRET
                : "check the credentials, and their permissions for this bucket, which must include s3:ListBucket";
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
