package io.walrus.node.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.walrus.node.command.DoctorCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("slow")
class DoctorCommandTest {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private Map<String, String> environment = Map.of();

    @TempDir private Path directory;

    @Test
    void measuresBelowTheDataDirectoryAndLeavesNothingBehind() throws IOException {
        doctor("--data-dir", directory.resolve("not/yet").toString(), "--client-port", "0");

        assertThat(text())
                .containsPattern("(?m)^\\w+ +java +")
                .containsPattern("(?m)^\\w+ +storage +mapped")
                .containsPattern("sync +1 writer: about [0-9,]+ durable appends")
                .contains("10 writers: about")
                .contains("100 writers: about");
        try (var left = Files.list(directory)) {
            assertThat(left).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "http", "kafka"})
    void usedPortIsAProblem(String purpose) throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int exitCode =
                    doctor(
                            "--data-dir",
                            directory.toString(),
                            "--client-port=0",
                            "--" + purpose + "-port",
                            Integer.toString(taken.getLocalPort()));

            assertThat(exitCode).isEqualTo(1);
            assertThat(text())
                    .containsPattern(
                            "(?m)^hurts +ports +%1$s port .*choose another --%1$s-port"
                                    .formatted(purpose))
                    .containsPattern("[1-9] serious problems? found\\.");
        }
    }

    @Test
    void readsTheFileTheEnvironmentAndTheFlagsAsTheNodeDoes() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Path file =
                    Files.writeString(
                            directory.resolve("walrus.json"),
                            "{\"clientPort\": 0, \"httpPort\": %d}"
                                    .formatted(taken.getLocalPort()));
            environment =
                    Map.of(
                            "HOME",
                            directory.toString(),
                            "WALRUS_CONFIG",
                            file.toString(),
                            "WALRUS_DATA_DIR",
                            "~/data",
                            "WALRUS_CLUSTER_SECRET",
                            "between-nodes");

            assertThat(doctor("--tokens", "~/tokens.json")).isEqualTo(1);

            assertThat(text())
                    .containsPattern("(?m)^hurts +ports +http port .*:" + taken.getLocalPort())
                    .containsPattern("(?m)^hurts +config +--tokens: ")
                    .contains(directory.resolve("tokens.json").toString())
                    .doesNotContain("between-nodes");
        }
    }

    @Test
    void probesTheObjectStoreAndLeavesNothingInIt() throws IOException {
        Path store = Files.createDirectory(directory.resolve("store"));
        Path file = Files.createFile(directory.resolve("file"));
        for (Path location : new Path[] {store, file, store.resolve("unmounted")}) {
            doctor(
                    "--data-dir=" + directory,
                    "--client-port=0",
                    "--raft-port=0",
                    "--object-store=" + location);
        }

        assertThat(text())
                .containsPattern("(?m)^ok +objects +wrote")
                .containsPattern("(?m)^hurts +objects +reading .* failed")
                .containsPattern("(?m)^note +objects .*does not exist");
        assertThat(store).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({
        "404, NoSuchBucket",
        "403, InvalidAccessKeyId",
        "400, AuthorizationHeaderMalformed"
    })
    void reportsWhyABucketRefusesWithoutShowingTheSecret(int status, String code)
            throws IOException {
        byte[] error =
                ("<Error><Code>" + code + "</Code></Error>").getBytes(StandardCharsets.UTF_8);
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        exchange.getRequestBody().readAllBytes();
                        exchange.sendResponseHeaders(status, error.length);
                        exchange.getResponseBody().write(error);
                    }
                });
        server.start();
        environment =
                Map.of(
                        "HOME",
                        directory.toString(),
                        "AWS_ENDPOINT_URL",
                        "http://127.0.0.1:" + server.getAddress().getPort(),
                        "AWS_REGION",
                        "us-east-1",
                        "AWS_ACCESS_KEY_ID",
                        "walrustest",
                        "AWS_SECRET_ACCESS_KEY",
                        "madeupsecret",
                        "AWS_EC2_METADATA_DISABLED",
                        "true");
        try {
            assertThat(
                            doctor(
                                    "--data-dir=" + directory,
                                    "--client-port=0",
                                    "--raft-port=0",
                                    "--object-store=s3://bucket/a"))
                    .isEqualTo(1);
            assertThat(doctor("--object-store=s3://walrustest:madeupsecret@bucket/a")).isEqualTo(2);
        } finally {
            server.stop(0);
        }

        assertThat(text() + err.toString(StandardCharsets.UTF_8))
                .containsPattern("(?m)^hurts +objects .*" + code)
                .doesNotContain("madeupsecret");
    }

    @Test
    void wrongNumbersAreUsageErrors() {
        assertThat(doctor("--client-port", "70000")).isEqualTo(2);
        assertThat(doctor("--millis", "0")).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("see --help");
    }

    @Test
    void limitsAreRatedAsProblemNoteOrOk() {
        assertThat(MachineCheck.memory(32, 1_000).verdict()).isEqualTo(Finding.Verdict.HURTS);
        assertThat(MachineCheck.memory(100, 1_000).verdict()).isEqualTo(Finding.Verdict.NOTE);
        assertThat(MachineCheck.memory(128, 1_000).verdict()).isEqualTo(Finding.Verdict.OK);
        assertThat(MachineCheck.openFiles(256).verdict()).isEqualTo(Finding.Verdict.HURTS);
        assertThat(MachineCheck.openFiles(1_024).verdict()).isEqualTo(Finding.Verdict.NOTE);
        assertThat(MachineCheck.openFiles(65_536).verdict()).isEqualTo(Finding.Verdict.OK);
        assertThat(DiskCheck.free(100).verdict()).isEqualTo(Finding.Verdict.HURTS);
        assertThat(DiskCheck.free(1_000).verdict()).isEqualTo(Finding.Verdict.NOTE);
        assertThat(DiskCheck.free(10_000).verdict()).isEqualTo(Finding.Verdict.OK);
    }

    @Test
    void diskInMemoryIsAProblemAndANetworkDiskANote() {
        assertThat(DiskCheck.kind("tmpfs").verdict()).isEqualTo(Finding.Verdict.HURTS);
        assertThat(DiskCheck.kind("nfs4").verdict()).isEqualTo(Finding.Verdict.NOTE);
        assertThat(DiskCheck.kind("ext4").verdict()).isEqualTo(Finding.Verdict.OK);
    }

    @Test
    void tellsWhichStorageBackendsWork() {
        assertThat(StorageCheck.finding(Optional.empty()))
                .isEqualTo(
                        Finding.ok(
                                "storage",
                                "mapped (the default), channel and io-uring are available"));
        assertThat(StorageCheck.finding(Optional.of("the kernel forbids it")))
                .isEqualTo(
                        Finding.note(
                                "storage",
                                "mapped (the default) and channel are available, but io-uring is not: the"
                                        + " kernel forbids it"));
    }

    @Test
    void slowSyncIsAProblemAndAnImplausiblyFastOneANote() {
        assertThat(SyncCheck.inWords(Map.of(1, 40L)).get(0).verdict())
                .isEqualTo(Finding.Verdict.HURTS);
        assertThat(SyncCheck.inWords(Map.of(1, 400_000L)).get(0).verdict())
                .isEqualTo(Finding.Verdict.NOTE);
        assertThat(SyncCheck.inWords(Map.of(100, 50_000L)).get(0))
                .isEqualTo(
                        Finding.ok(
                                "sync",
                                "100 writers: about 50,000 durable appends of 1 KiB per second in total, 2.00 ms each"));
    }

    private int doctor(String... arguments) {
        DoctorCommand command =
                new DoctorCommand(
                        environment,
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        System::nanoTime);
        List<String> all = new ArrayList<>(List.of("--raft-port=0", "--millis=20"));
        all.addAll(List.of(arguments));
        CommandLine line = new CommandLine(command).setOverwrittenOptionsAllowed(true);
        return line.execute(all.toArray(String[]::new));
    }

    private String text() {
        return out.toString(StandardCharsets.UTF_8);
    }
}
