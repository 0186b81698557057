package io.walrus.it.store;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.metadata.raft.transport.FreePort;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Runs a real S3-compatible server with one bucket, on loopback ports. Register it in a static
 * field, and tag the class {@code slow}.
 */
public abstract class BucketServer implements BeforeAllCallback, AfterAllCallback {
    public static final String BUCKET = "history";

    /** Garage accepts only keys of this form. */
    public static final String KEY_ID = "GK" + "0123".repeat(6);

    public static final String SECRET = "5ec2e7ed".repeat(8);
    static final String HOST = "127.0.0.1";
    static final String REGION = "us-east-1";

    /** What only some servers do. */
    enum Feature {
        CONDITIONAL_WRITES,
        ENCRYPTION,
        /** It accepts a signature for any region. */
        ANY_REGION
    }

    private List<String> command = List.of();
    private @Nullable Path dir;
    private @Nullable Process process;
    private int port;

    /** Returns SeaweedFS, unless {@code -Dwalrus.garage=FILE} names the program of Garage. */
    public static BucketServer chosen() {
        String garage = System.getProperty("walrus.garage");
        return garage == null ? new SeaweedFs() : new Garage(garage);
    }

    abstract boolean has(Feature feature);

    abstract Optional<String> installedProgram();

    /** Prepares the empty directory, and returns the server's command line. */
    abstract List<String> configure(String program) throws IOException;

    /** Creates the bucket unless it exists. It may fail until the server is ready. */
    abstract void createBucket(S3Client client) throws IOException;

    /**
     * Returns variables that confine a client to a loopback port, and override any of the user's
     * own.
     */
    static Map<String, String> environment(int port, Path emptyDir) {
        var variables = new HashMap<String, String>();
        System.getenv().keySet().stream()
                .filter(name -> name.startsWith("AWS_"))
                .forEach(name -> variables.put(name, ""));
        variables.put("AWS_ENDPOINT_URL", "http://" + HOST + ":" + port);
        variables.put("AWS_REGION", REGION);
        variables.put("AWS_ACCESS_KEY_ID", KEY_ID);
        variables.put("AWS_SECRET_ACCESS_KEY", SECRET);
        variables.put("AWS_EC2_METADATA_DISABLED", "true");
        variables.put("AWS_CONFIG_FILE", emptyDir.resolve("config").toString());
        variables.put("AWS_SHARED_CREDENTIALS_FILE", emptyDir.resolve("credentials").toString());
        return variables;
    }

    /** Returns a modifiable copy of the variables for this server's clients. */
    public Map<String, String> environment() {
        return environment(port, dir());
    }

    /** Returns an unused location, with these parameters and those that the server needs. */
    public String newLocation(String... parameters) {
        var query = new StringJoiner("&", "?", "").setEmptyValue("");
        Stream.of(parameters).forEach(query::add);
        if (!has(Feature.CONDITIONAL_WRITES)) {
            query.add("conditional-writes=false");
        }
        return "s3://" + BUCKET + "/" + UUID.randomUUID() + query;
    }

    public int port() {
        return port;
    }

    /** Returns a client for what an {@link ObjectStore} does not show. */
    public S3Client newClient() {
        return S3Client.builder()
                .endpointOverride(URI.create("http://" + HOST + ":" + port))
                .region(Region.of(REGION))
                .forcePathStyle(true)
                .credentialsProvider(
                        StaticCredentialsProvider.create(
                                AwsBasicCredentials.create(KEY_ID, SECRET)))
                .overrideConfiguration(
                        settings -> settings.defaultProfileFile(ProfileFile.aggregator().build()))
                .build();
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        Optional<String> binary = installedProgram();
        assumeTrue(binary.isPresent(), "SeaweedFS is not installed; see object-storage.md");
        start(binary.orElseThrow(), Files.createTempDirectory("bucket"));
    }

    /** Starts the server for the first time, in a directory that {@link #discard} deletes. */
    public void start(String program, Path emptyDir) throws IOException {
        dir = emptyDir;
        port = FreePort.free(HOST);
        command = configure(program);
        start();
    }

    /** Starts the server on its previous ports and data, and waits until it stores objects. */
    public void start() throws IOException {
        var builder =
                new ProcessBuilder(command)
                        .directory(dir().toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log().toFile());
        builder.environment().clear();
        builder.environment().putAll(environment());
        builder.environment().put("HOME", dir().toString());
        Process started = builder.start();
        process = started;
        try (S3Client client = newClient();
                ObjectStore store = ObjectStores.open(newLocation(), environment())) {
            await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .failFast(() -> !started.isAlive())
                    .until(() -> works(client, store));
        } catch (RuntimeException failure) {
            throw new IOException("the server did not start:\n" + Files.readString(log()), failure);
        }
    }

    public void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        discard();
    }

    public void discard() throws IOException {
        kill();
        if (dir != null) {
            try (Stream<Path> files = Files.walk(dir)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private boolean works(S3Client client, ObjectStore store) throws IOException {
        createBucket(client);
        store.replace("ready", new byte[4096]);
        return store.read("ready").length == 4096;
    }

    Path log() {
        return dir().resolve("log");
    }

    Path dir() {
        return Objects.requireNonNull(dir);
    }
}
