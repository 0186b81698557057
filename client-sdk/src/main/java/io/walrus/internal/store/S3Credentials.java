package io.walrus.internal.store;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Takes credentials from the first source that is configured, and removes them from messages.
 * Unlike the SDK's chain, it does not continue with another identity when that source fails.
 * Thread-safe.
 */
final class S3Credentials implements AwsCredentialsProvider, AutoCloseable {
    private static final List<String> PROFILE_SOURCES =
            List.of(
                    "aws_access_key_id",
                    "role_arn",
                    "credential_process",
                    "sso_account_id",
                    "login_session");
    private static final String ADVICE =
            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

    /** Two sets of credentials, since a request in flight may have used the previous one. */
    private static final int SECRETS_MAX = 6;

    private final AwsCredentialsProvider source;
    private @Nullable StsClient sts;

    /** The newest come first. This object's lock guards the list. */
    private List<String> secrets = List.of();

    S3Credentials(AwsSettings settings) {
        source = choose(settings);
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            AwsCredentials credentials = source.resolveCredentials();
            remember(credentials);
            return credentials;
        } catch (RuntimeException failure) {
            // A service's message may quote a token, and a cause the output of a process.
            String reason =
                    failure instanceof AwsServiceException answer
                            ? S3Errors.summarize(answer)
                            : failure.getMessage();
            throw SdkClientException.create(
                    "cannot get AWS credentials (%s); repair their source, or %s"
                            .formatted(reason, ADVICE));
        }
    }

    synchronized String redact(String message) {
        String text = message.replaceAll("Signature=\\w+", "Signature=***");
        for (String secret : secrets) {
            text = text.replace(secret, "***");
        }
        return text;
    }

    @Override
    public void close() {
        if (source instanceof SdkAutoCloseable closeable) {
            closeable.close();
        }
        if (sts != null) {
            sts.close();
        }
    }

    private AwsCredentialsProvider choose(AwsSettings settings) {
        if (hasPair(settings, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")) {
            String id = settings.variable("AWS_ACCESS_KEY_ID").orElseThrow();
            String secret = settings.variable("AWS_SECRET_ACCESS_KEY").orElseThrow();
            Optional<String> token = settings.variable("AWS_SESSION_TOKEN");
            return StaticCredentialsProvider.create(
                    token.isPresent()
                            ? AwsSessionCredentials.create(id, secret, token.get())
                            : AwsBasicCredentials.create(id, secret));
        }
        if (hasPair(settings, "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN")) {
            return webIdentity(settings);
        }
        if (PROFILE_SOURCES.stream().anyMatch(name -> settings.property(name).isPresent())) {
            return ProfileCredentialsProvider.builder()
                    .profileFile(settings.files())
                    .profileName(settings.profileName())
                    .build();
        }
        if (settings.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").isPresent()
                || settings.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI").isPresent()) {
            return ContainerCredentialsProvider.builder().build();
        }
        if (settings.variable("AWS_EC2_METADATA_DISABLED").orElse("").equalsIgnoreCase("true")) {
            throw new IllegalArgumentException("found no credentials; " + ADVICE);
        }
        return InstanceProfileCredentialsProvider.builder()
                .profileFile(settings.files())
                .profileName(settings.profileName())
                .build();
    }

    private AwsCredentialsProvider webIdentity(AwsSettings settings) {
        sts =
                settings.configure(StsClient.builder(), "sts")
                        .credentialsProvider(AnonymousCredentialsProvider.create())
                        .build();
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .stsClient(sts)
                .roleArn(settings.variable("AWS_ROLE_ARN").orElseThrow())
                .roleSessionName(settings.variable("AWS_ROLE_SESSION_NAME").orElse("walrus"))
                .webIdentityTokenFile(
                        Path.of(settings.variable("AWS_WEB_IDENTITY_TOKEN_FILE").orElseThrow()))
                .build();
    }

    private static boolean hasPair(AwsSettings settings, String first, String second) {
        boolean isSet = settings.variable(first).isPresent();
        if (isSet && settings.variable(second).isEmpty()) {
            throw new IllegalArgumentException(first + " is set, so set " + second + " too");
        }
        return isSet;
    }

    private synchronized void remember(AwsCredentials credentials) {
        String token =
                credentials instanceof AwsSessionCredentials session ? session.sessionToken() : "";
        Stream<String> current =
                Stream.of(token, credentials.secretAccessKey(), credentials.accessKeyId());
        secrets =
                Stream.concat(current, secrets.stream())
                        .filter(secret -> !secret.isEmpty())
                        .distinct()
                        .limit(SECRETS_MAX)
                        .toList();
    }
}
