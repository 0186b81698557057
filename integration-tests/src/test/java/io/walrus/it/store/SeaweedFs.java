package io.walrus.it.store;

import io.walrus.metadata.raft.transport.FreePort;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Runs SeaweedFS. A test class is skipped if {@code weed} is not on the PATH. With {@code
 * -Dwalrus.weed=FILE}, it is never skipped.
 */
public final class SeaweedFs extends BucketServer {
    private final List<Path> socketFiles = new ArrayList<>();

    /** Returns the path of {@code weed}, if it is installed. */
    public static Optional<String> program() {
        return Optional.ofNullable(System.getProperty("walrus.weed")).or(SeaweedFs::findOnPath);
    }

    @Override
    boolean has(Feature feature) {
        return true;
    }

    @Override
    Optional<String> installedProgram() {
        return program();
    }

    @Override
    List<String> configure(String program) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                program,
                                "-logtostderr",
                                "server",
                                "-s3",
                                "-dir=" + dir(),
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
            command.add("-" + part + ".port=" + (part.equals("s3") ? port() : FreePort.free(HOST)));
            int grpcPort = FreePort.free(HOST);
            command.add("-" + part + ".port.grpc=" + grpcPort);
            // No option moves these files into the directory.
            socketFiles.add(Path.of("/tmp/seaweedfs-" + part + "-grpc-" + grpcPort + ".sock"));
        }
        return command;
    }

    @Override
    void createBucket(S3Client client) {
        if (client.listBuckets().buckets().isEmpty()) {
            client.createBucket(request -> request.bucket(BUCKET));
        }
    }

    @Override
    public void discard() throws IOException {
        super.discard();
        for (Path file : socketFiles) {
            Files.deleteIfExists(file);
        }
    }

    private static Optional<String> findOnPath() {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(entry -> Path.of(entry, "weed").toAbsolutePath())
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst();
    }
}
