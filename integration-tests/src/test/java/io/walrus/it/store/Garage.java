package io.walrus.it.store;

import io.walrus.metadata.raft.transport.FreePort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Runs one node of Garage. It has no update check, and it sends traces only to a configured sink.
 */
final class Garage extends BucketServer {

    private final String program;

    /** The commands that set up a new server, and have not succeeded yet. */
    private final List<String> setup = new ArrayList<>();

    Garage(String program) {
        this.program = program;
    }

    @Override
    boolean has(Feature feature) {
        return false;
    }

    @Override
    Optional<String> installedProgram() {
        return Optional.of(program);
    }

    @Override
    List<String> configure(String same) throws IOException {
        Files.writeString(
                configuration(),
                """
            metadata_dir = "%1$s/meta"
            data_dir = "%1$s/data"
            db_engine = "sqlite"
            replication_factor = 1
            rpc_bind_addr = "%2$s:%3$s"
            rpc_public_addr = "%2$s:%3$s"
            rpc_secret = "%4$s"

            [s3_api]
            api_bind_addr = "%2$s:%5$s"
            s3_region = "%6$s"
            """
                        .formatted(dir(), HOST, FreePort.free(HOST), SECRET, port(), REGION));
        setup.addAll(
                List.of(
                        "layout assign --zone here --capacity 1G NODE",
                        "layout apply --version 1",
                        "key import --yes %s %s".formatted(KEY_ID, SECRET),
                        "bucket create " + BUCKET,
                        "bucket allow --read --write --key %s %s".formatted(KEY_ID, BUCKET)));
        return commandLine("server");
    }

    @Override
    void createBucket(S3Client client) throws IOException {
        while (!setup.isEmpty()) {
            String node = run("node id --quiet").strip().split("@", -1)[0];
            run(setup.get(0).replace("NODE", node));
            setup.remove(0);
        }
    }

    private String run(String arguments) throws IOException {
        Process command =
                new ProcessBuilder(commandLine(arguments))
                        .redirectError(ProcessBuilder.Redirect.appendTo(log().toFile()))
                        .start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (command.onExit().join().exitValue() != 0) {
            throw new IOException("'garage %s' has failed".formatted(arguments));
        }
        return output;
    }

    private List<String> commandLine(String arguments) {
        var line = new ArrayList<>(List.of(program, "--config", configuration().toString()));
        line.addAll(List.of(arguments.split(" ", -1)));
        return line;
    }

    private Path configuration() {
        return dir().resolve("garage.toml");
    }
}
