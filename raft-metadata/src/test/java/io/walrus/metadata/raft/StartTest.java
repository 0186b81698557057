package io.walrus.metadata.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.raft.storage.LogFile;
import io.walrus.metadata.raft.storage.LogFormat;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.transport.FreePort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may start on which directory, and what is left behind at the end. */
@Tag("slow")
final class StartTest {
    @TempDir Path directory;
    private Members members;

    @BeforeEach
    void open() {
        members = new Members(directory);
    }

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void emptyDirectoryFoundsAClusterOnlyWhenAsked() {
        refused(options().bootstrap(false), "creating a new cluster is not enabled");
        members.start(options());
    }

    @Test
    void secondBootstrapOnTheSameDirectoryIsTheSameCluster() {
        String cluster = members.start(options()).view().clusterId();
        members.stop(1);
        assertThat(members.start(options()).view().clusterId()).isEqualTo(cluster);
    }

    @Test
    void statusIsThereAtAnyMomentOfAJoin() {
        members.start(options());
        RaftMetadata joining = members.launch(members.options(2));
        while (!joining.ready().toCompletableFuture().isDone()) {
            assertThat(joining.status().nodeId()).isEqualTo(2);
        }
    }

    /** The file, the text that says its version, and the same of a later release. */
    @ParameterizedTest
    @CsvSource({
        "identity.json, '{\"v\":1,', '{\"v\":7,'",
        "vote, walrus-vote-1, walrus-vote-7",
        "state, walrus-metadata-state-1, walrus-metadata-state-7",
        "state, '\n{\"v\":1,', '\n{\"v\":7,'",
    })
    void directoryOfALaterReleaseIsRefusedAndStaysAsItIs(String name, String ours, String later)
            throws IOException {
        RaftMetadata member = members.start(options());
        Members.await(member.snapshot());
        members.stop(1);
        Path file = find(name);
        String content = Files.readString(file, ISO_8859_1);
        assertThat(content).contains(ours);
        Files.writeString(file, content.replace(ours, later), ISO_8859_1);
        Map<Path, String> before = contents();

        refused(options(), file + " has format 7");

        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void logOfALaterReleaseIsRefusedAndStaysAsItIs() throws IOException {
        members.start(options());
        members.stop(1);
        Path file = find("000000000001.log");
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        bytes.putInt(8, 7).putInt(28, LogFormat.crc(bytes.array(), 0, 28));
        Files.write(file, bytes.array());
        Map<Path, String> before = contents();

        refused(options(), file + " has format 7");

        assertThat(contents()).isEqualTo(before);
    }

    private Path find(String name) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("one"))) {
            return files.filter(file -> file.endsWith(name)).findFirst().orElseThrow();
        }
    }

    private Map<Path, String> contents() throws IOException {
        var contents = new TreeMap<Path, String>();
        try (Stream<Path> files = Files.walk(directory.resolve("one"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(file, Files.readString(file, ISO_8859_1));
            }
        }
        return contents;
    }

    @Test
    void directoryOfAnotherNodeIsRefused() {
        members.start(options());
        members.stop(1);
        refused(options().nodeId(2), "belongs to node 1");
    }

    @Test
    void directoryWithFilesButWithoutIdentityIsRefused() throws IOException {
        Files.createDirectories(directory.resolve("one/log"));
        refused(options(), "no identity");
    }

    @Test
    void memberWhoseLogIsGoneIsRefusedAndFoundsNothing() throws IOException {
        members.start(options());
        members.stop(1);
        try (Stream<Path> logs = Files.list(directory.resolve("one/log"))) {
            for (Path log : logs.toList()) {
                Files.delete(log);
            }
        }
        refused(options(), "is missing");
    }

    @Test
    void damagedLogIsRefusedWithItsPlace() throws IOException {
        RaftMetadata node = members.start(options());
        for (int i = 0; i < 5; i++) {
            Members.await(node.propose(new Barrier()));
        }
        members.stop(1);
        Path log = LogFile.pathOf(directory.resolve("one/log"), 1);
        byte[] bytes = Files.readAllBytes(log);
        bytes[bytes.length / 2] ^= 1;
        Files.write(log, bytes);
        refused(options(), "at byte");
        bytes[bytes.length / 2] ^= 1;
        Files.write(log, bytes);
        members.start(options());
    }

    @Test
    void secondMemberOnTheSameDirectoryIsRefused() {
        members.start(options());
        refused(options(), "in use");
    }

    @Test
    void takenPortIsRefused() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            refused(options().raftPort(socket.getLocalPort()), "cannot listen");
        }
    }

    @Test
    void openPortWithoutSecretIsRefusedUnlessAllowed() {
        refused(options().raftHost("0.0.0.0").advertiseHost("127.0.0.1"), "shared secret");
        refused(options().raftHost("0.0.0.0").sharedSecret("x"), "advertised host");
        members.start(options().raftHost("0.0.0.0").advertiseHost("127.0.0.1").allowInsecure(true));
    }

    @Test
    void closedMemberRefusesAndLeavesNoThreadNoPortNoLock() throws IOException {
        Set<String> before = ownThreads();
        RaftMetadata node = members.start(options());
        assertThat(ownThreads()).isNotEqualTo(before);
        int port = node.actualPort();
        members.stop(1);
        // A thread that has ended its work is listed for a moment longer.
        Members.eventually(() -> before.containsAll(ownThreads()));
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.1"))) {
            assertThat(socket.isBound()).isTrue();
        }
        MemberDirectory.open(directory.resolve("one")).close();
        Outcome outcome = Members.await(node.propose(new Barrier()));
        assertThat(((Outcome.Refused) outcome).code()).isEqualTo(RefusalCode.CLOSED);
        Members.await(node.close());
    }

    @Test
    void memberThatJoinsNobodyCanBeClosed() {
        RaftMetadata node = members.launch(options().join(List.of("127.0.0.1:1")));
        Outcome outcome = Members.await(node.propose(new Barrier()));
        assertThat(((Outcome.Refused) outcome).code()).isEqualTo(RefusalCode.NOT_A_MEMBER);
        assertThat(node.status().leader()).isZero();
        members.stop(1);
        assertThat(node.ready().toCompletableFuture()).isCompletedExceptionally();
    }

    /** Its directory is in order when it begins to search: what fails is the library, later. */
    @ParameterizedTest
    @ValueSource(strings = {"vote", "log", "snapshots"})
    void whoseDiskFailsWhileItJoinsEndsAndSaysWhy(String broken) throws IOException {
        int seed = FreePort.free("127.0.0.1");
        RaftMetadata joining =
                members.launch(
                        options()
                                .nodeId(2)
                                .dataDir(directory.resolve("two"))
                                .join(List.of("127.0.0.1:" + seed)));
        Files.writeString(directory.resolve("two").resolve(broken), "no " + broken);
        members.start(options().raftPort(seed));
        assertThat(joining.ready())
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .withCauseInstanceOf(MetadataStartException.class)
                .withMessageContaining(directory.resolve("two").resolve(broken).toString());
        assertThat(joining.failure()).isCompletedExceptionally();
    }

    private RaftMetadataOptions options() {
        return new RaftMetadataOptions()
                .dataDir(directory.resolve("one"))
                .raftPort(0)
                .bootstrap(true);
    }

    private void refused(RaftMetadataOptions options, String says) {
        assertThatThrownBy(
                        () ->
                                RaftMetadata.start(members.vertx, options)
                                        .toCompletableFuture()
                                        .join())
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOf(MetadataStartException.class)
                .hasMessageContaining(says);
    }

    private static Set<String> ownThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("metadata-") || name.toLowerCase().contains("raft"))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
