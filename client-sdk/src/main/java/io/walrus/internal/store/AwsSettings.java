package io.walrus.internal.store;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.client.builder.SdkSyncClientBuilder;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;

/**
 * Reads the standard AWS variables and profiles, and configures clients with them. The SDK itself
 * can read only the variables of the process. An invalid setting causes an {@link
 * IllegalArgumentException}.
 */
final class AwsSettings {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final int ATTEMPTS_MAX = 3;

    private final Map<String, String> environment;
    private final Duration silenceMax;
    private final ProfileFileSupplier files;

    AwsSettings(Map<String, String> environment, Duration silenceMax) {
        this.environment = environment;
        this.silenceMax = silenceMax;
        this.files =
                ProfileFileSupplier.aggregate(
                        file(
                                "AWS_SHARED_CREDENTIALS_FILE",
                                "credentials",
                                ProfileFile.Type.CREDENTIALS),
                        file("AWS_CONFIG_FILE", "config", ProfileFile.Type.CONFIGURATION));
        if (!profileName().equals("default") && files.get().profile(profileName()).isEmpty()) {
            throw new IllegalArgumentException(
                    "AWS_PROFILE is "
                            + profileName()
                            + ", but the AWS config and credentials files have no such profile");
        }
    }

    Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name))
                .map(String::strip)
                .filter(value -> !value.isEmpty());
    }

    Optional<String> property(String name) {
        return files.get().profile(profileName()).flatMap(profile -> profile.property(name));
    }

    String profileName() {
        return variable("AWS_PROFILE").orElse("default");
    }

    Supplier<ProfileFile> files() {
        return files;
    }

    /** Servers other than Amazon's rarely have regions, and then accept us-east-1. */
    String region() {
        Optional<String> region =
                variable("AWS_REGION")
                        .or(() -> variable("AWS_DEFAULT_REGION"))
                        .or(() -> property("region"));
        if (region.isEmpty() && endpoint("s3").isEmpty()) {
            throw new IllegalArgumentException(
                    "found no region; set AWS_REGION, or AWS_ENDPOINT_URL for a server other"
                            + " than Amazon's");
        }
        return region.orElse("us-east-1");
    }

    Optional<URI> endpoint(String service) {
        return variable("AWS_ENDPOINT_URL_" + service.toUpperCase(Locale.ROOT))
                .or(() -> variable("AWS_ENDPOINT_URL"))
                .or(() -> serviceProperty(service + ".endpoint_url"))
                .or(() -> property("endpoint_url"))
                .map(AwsSettings::parseEndpoint);
    }

    boolean usesPathStyle(S3Location location) {
        return location.get(S3Location.Parameter.PATH_STYLE)
                .map(Boolean::parseBoolean)
                .orElseGet(this::needsPathStyle);
    }

    /** A bucket's name cannot be put in front of an IP address or of localhost. */
    private boolean needsPathStyle() {
        return property("s3.addressing_style").orElse("").equals("path")
                || endpoint("s3").map(URI::getHost).orElse("").matches("[0-9.]+|\\[.*]|localhost");
    }

    <B extends AwsClientBuilder<B, ?> & SdkSyncClientBuilder<B, ?>> B configure(
            B client, String service) {
        endpoint(service).ifPresent(client::endpointOverride);
        var http =
                UrlConnectionHttpClient.builder()
                        .connectionTimeout(CONNECT_TIMEOUT)
                        .socketTimeout(silenceMax);
        variable("AWS_CA_BUNDLE")
                .or(() -> property("ca_bundle"))
                .flatMap(file -> CaBundle.trustManagers(Path.of(file)))
                .ifPresent(managers -> http.tlsTrustManagersProvider(() -> managers));
        var retries =
                AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(ATTEMPTS_MAX)
                        .retryOnException(
                                failure -> S3Errors.hasCode(failure, "ConditionalRequestConflict"));
        // A socket's timeout ends neither a blocked write nor a response that trickles in.
        var overrides =
                ClientOverrideConfiguration.builder()
                        .apiCallAttemptTimeout(silenceMax.multipliedBy(3))
                        .apiCallTimeout(silenceMax.multipliedBy(6))
                        .retryStrategy(retries.build())
                        .defaultProfileFileSupplier(files)
                        .defaultProfileName(profileName());
        return client.region(Region.of(region()))
                .httpClientBuilder(http)
                .overrideConfiguration(overrides.build());
    }

    private Optional<String> serviceProperty(String name) {
        return property("services")
                .flatMap(section -> files.get().getSection("services", section))
                .flatMap(section -> section.property(name));
    }

    private ProfileFileSupplier file(String variable, String name, ProfileFile.Type type) {
        Optional<String> home = variable("HOME").or(() -> variable("USERPROFILE"));
        Path file =
                variable(variable)
                        .map(Path::of)
                        .or(() -> home.map(dir -> Path.of(dir, ".aws", name)))
                        .orElse(null);
        if (file == null || !Files.exists(file)) {
            return ProfileFileSupplier.fixedProfileFile(ProfileFile.aggregator().build());
        }
        try {
            ProfileFileSupplier supplier = ProfileFileSupplier.reloadWhenModified(file, type);
            Objects.requireNonNull(supplier.get());
            return supplier;
        } catch (RuntimeException unreadable) {
            throw new IllegalArgumentException(
                    "cannot read " + file + ": " + unreadable.getMessage(), unreadable);
        }
    }

    private static URI parseEndpoint(String text) {
        try {
            var uri = new URI(text);
            if (text.matches("https?://[^@?#]+") && uri.getHost() != null) {
                return uri;
            }
        } catch (URISyntaxException invalid) {
            // Its message quotes the text, which may contain a secret.
        }
        throw new IllegalArgumentException(
                "AWS_ENDPOINT_URL or the profile's endpoint_url must have the form"
                        + " http[s]://HOST[:PORT], without credentials");
    }
}
