package io.walrus.it.store;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.metadata.raft.transport.FreePort;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
 * Runs a real SeaweedFS with one bucket, on loopback ports. Register it in a static field, and tag
 * the class {@code slow}.
 *
 * <p>The class is skipped if {@code weed} is not on the PATH. With {@code -Dwalrus.weed=FILE}, it
 * is never skipped.
 */
public final class SeaweedFs implements BeforeAllCallback, AfterAllCallback {
    public static final String BUCKET = "history";
    public static final String KEY_ID = "madeupkeyid";
    public static final String SECRET = "madeupsecret";
    private static final String HOST = "127.0.0.1";
    private static final String REGION = "us-east-1";

    private final List<String> command = new ArrayList<>();
    private final List<Path> socketFiles = new ArrayList<>();
    private @Nullable Path dir;
    private @Nullable Process process;
    private int port;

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

    public String newLocation() {
        return "s3://" + BUCKET + "/" + UUID.randomUUID();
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
        Optional<String> binary = program();
        assumeTrue(binary.isPresent(), "SeaweedFS is not installed; see object-storage.md");
        start(binary.orElseThrow(), Files.createTempDirectory("weed"));
    }

    /** Returns the path of {@code weed}, if it is installed. */
    public static Optional<String> program() {
        return Optional.ofNullable(System.getProperty("walrus.weed")).or(SeaweedFs::findOnPath);
    }

    /** Starts the server for the first time, in a directory that {@link #discard} deletes. */
    public void start(String program, Path emptyDir) throws IOException {
        dir = emptyDir;
        port = FreePort.free(HOST);
        command.addAll(
                List.of(
                        program,
                        "-logtostderr",
                        "server",
                        "-s3",
                        "-dir=" + dir,
                        "-ip=" + HOST,
                        "-master.telemetry=false",
                        "-master.raftHashicorp",
                        "-master.electionTimeout=1s",
                        "-master.volumeSizeLimitMB=64",
                        "-volume.max=100",
                        "-volume.minFreeSpace=0",
                        "-filer.localSocket=filer.sock",
                        "-s3.localSocket=s3.sock",
                        "-s3.port.iceberg=0"));
        for (String part : List.of("master", "volume", "filer", "s3")) {
            command.add("-" + part + ".port=" + (part.equals("s3") ? port : FreePort.free(HOST)));
            int grpcPort = FreePort.free(HOST);
            command.add("-" + part + ".port.grpc=" + grpcPort);
            // No option moves these files into the directory.
            socketFiles.add(Path.of("/tmp/seaweedfs-" + part + "-grpc-" + grpcPort + ".sock"));
        }
        start();
    }

    /** Starts the server on its previous ports and data, and waits until it stores objects. */
    public void start() throws IOException {
        Path log = dir().resolve("log");
        var builder =
                new ProcessBuilder(command)
                        .directory(dir().toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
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
            throw new IOException("SeaweedFS did not start:\n" + Files.readString(log), failure);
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
        for (Path file : socketFiles) {
            Files.deleteIfExists(file);
        }
        if (dir != null) {
            try (Stream<Path> files = Files.walk(dir)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private static boolean works(S3Client client, ObjectStore store) throws IOException {
        if (client.listBuckets().buckets().isEmpty()) {
            client.createBucket(request -> request.bucket(BUCKET));
        }
        store.replace("ready", new byte[4096]);
        return store.read("ready").length == 4096;
    }

    private static Optional<String> findOnPath() {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(entry -> Path.of(entry, "weed").toAbsolutePath())
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst();
    }

    private Path dir() {
        return Objects.requireNonNull(dir);
    }
}
