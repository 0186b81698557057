package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.raft.transport.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members come back at other addresses, as containers do; a copy of a directory does not get in.
 */
@Tag("slow")
final class MovedMembersTest {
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
    void clusterOfOneStartsAtAnotherAddress() {
        createTopic(members.start(1));
        members.stop(1);

        members.start(at(1, freeAddress()));

        assertAllAreWhereTheyAre();
    }

    @Test
    void oneOfThreeIsFollowedToItsNewAddressWithoutBeingToldOfAnybody() {
        startThree();
        members.stop(3);

        members.start(at(3, freeAddress()).join(List.of()));

        assertAllAreWhereTheyAre();
        members.stop(1);
        assertWritable(members.get(3));
    }

    @Test
    void allThreeComeBackAtOnceAndEachKnowsOneOther() {
        startThree();
        TreeMap<Integer, String> fresh = new TreeMap<>();
        for (int id = 1; id <= 3; id++) {
            fresh.put(id, freeAddress());
        }
        moveAllTo(fresh);
        assertAllAreWhereTheyAre();
    }

    /** What was the address of one is that of another. */
    @Test
    void allThreeExchangeTheirAddresses() {
        startThree();
        moveAllTo(
                new TreeMap<>(
                        java.util.Map.of(
                                1, members.address(2),
                                2, members.address(3),
                                3, members.address(1))));
        assertAllAreWhereTheyAre();
    }

    @Test
    void leaderThatIsStoppedWhileAnotherMovesIsFoundAtItsNewAddressToo() {
        startThree();
        members.stop(3);
        members.launch(at(3, freeAddress()));
        members.stop(1);
        members.launch(at(1, freeAddress()).join(List.of(members.address(3))));

        for (RaftMetadata node : members.all()) {
            Members.await(node.ready());
        }
        assertAllAreWhereTheyAre();
    }

    @Test
    void newNodeMayHaveTheAddressOfAMemberThatComesBackElsewhere() {
        startThree();
        String address = members.address(3);
        members.stop(3);

        members.start(at(4, address).join(List.of(members.address(1))));
        members.start(at(3, freeAddress()));

        assertAllAreWhereTheyAre();
        assertThat(members.leader().status().voters()).containsExactly(1, 2, 3, 4);
    }

    @Test
    void directoryThatIsOlderThanTheMemberDoesNotGetIn() throws IOException {
        startThree();
        members.stop(3);
        Path copy = copyOf(3);
        members.start(3);
        members.stop(3);

        Throwable why = members.endOf(at(3, freeAddress()).dataDir(copy));

        assertThat(why).hasMessageMatching("(?s).*directory is (a|an old) copy.*");
        members.stop(3);
        members.start(members.options(3).raftPort(Integer.parseInt(port(3))));
    }

    /** In a process of its own, because the library knows a member once in each. */
    @Test
    void copyOfADirectoryDoesNotDisplaceTheMemberThatLives() throws Exception {
        startThree();
        String address = members.address(3);
        Process copy =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx128m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                MemberProcess.class.getName(),
                                "3",
                                copyOf(3).toString(),
                                port(freeAddress()),
                                members.address(1))
                        .redirectErrorStream(true)
                        .start();
        try {
            String said = new String(copy.getInputStream().readAllBytes());
            assertThat(copy.waitFor(1, TimeUnit.MINUTES)).isTrue();
            // The second wording applies if the original has stored an entry since the copy.
            assertThat(said)
                    .containsAnyOf("is a copy of that node", "is an old copy")
                    .contains(" at " + address);
        } finally {
            copy.destroyForcibly();
        }
        assertAllAreWhereTheyAre();
        assertWritable(members.get(3));
    }

    @Test
    void membersFindEachOtherOnIpv6() {
        assumeTrue(hasIpv6(), "this machine has no IPv6 loopback address");
        members.start(members.options(1).raftHost("::1"));
        String first = "[::1]:" + members.get(1).actualPort();
        RaftMetadata second =
                members.start(members.options(2).raftHost("[::1]").join(List.of(first)));
        assertThat(second.view().node(1).orElseThrow().raftAddress()).isEqualTo(first);
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(second.status().voters()).containsExactly(1, 2));
    }

    @Test
    void memberOnIpv6JoinsAndCatchesUpFromASnapshot() {
        assumeTrue(hasIpv6(), "this machine has no IPv6 loopback address");
        RaftMetadata first = members.start(members.options(1).raftHost("::1"));
        List<String> join = List.of("[::1]:" + first.actualPort());
        createTopicAndCompact(first, "before");

        members.start(members.options(2).raftHost("::1").join(join));
        RaftMetadata third = members.start(members.options(3).raftHost("::1").join(join));
        assertThat(third.view().topic("before")).isPresent();

        members.stop(3);
        createTopicAndCompact(members.leader(), "missed");
        RaftMetadata restarted = members.start(members.options(3).raftHost("::1").join(join));
        assertThat(restarted.view().topic("missed")).isPresent();
    }

    /** JRaft keeps the log since the previous snapshot, so it takes two to drop an entry. */
    private static void createTopicAndCompact(RaftMetadata leader, String topic) {
        Members.await(leader.propose(new CreateTopic(topic, Placement.single(1))));
        Members.await(leader.snapshot());
        Members.await(leader.propose(new Barrier()));
        Members.await(leader.snapshot());
    }

    private static boolean hasIpv6() {
        try (var socket = new ServerSocket(0, 1, InetAddress.getByName("::1"))) {
            return socket.isBound();
        } catch (IOException none) {
            return false;
        }
    }

    @Test
    void addressWithoutPortOrBracketsIsRefusedAtTheStart() {
        for (String address : List.of("::1:6000", "host", "host:0", ":6000", "host:99999")) {
            assertThatThrownBy(() -> members.launch(members.options(1).join(List.of(address))))
                    .hasMessageContaining("expected host:port");
        }
        assertThat(HostPort.parse("[::1]:6000")).hasToString("[::1]:6000");
    }

    private void startThree() {
        for (int id = 1; id <= 3; id++) {
            members.start(id);
        }
        createTopic(members.get(1));
    }

    private static void createTopic(RaftMetadata node) {
        assertThat(
                        Members.await(node.propose(new CreateTopic("logs", Placement.single(1))))
                                .isApplied())
                .isTrue();
    }

    /** Each is told of the next one only. */
    private void moveAllTo(TreeMap<Integer, String> addresses) {
        for (int id = 1; id <= 3; id++) {
            members.stop(id);
        }
        List<RaftMetadata> launched = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            String next = addresses.get(id % 3 + 1);
            launched.add(members.launch(at(id, addresses.get(id)).join(List.of(next))));
        }
        launched.forEach(node -> Members.await(node.ready()));
    }

    private RaftMetadataOptions at(int id, String address) {
        return members.options(id).raftPort(Integer.parseInt(port(address)));
    }

    private void assertAllAreWhereTheyAre() {
        for (RaftMetadata node : members.all()) {
            Members.eventually(() -> node.view().topic("logs").isPresent());
            for (RaftMetadata other : members.all()) {
                int id = Members.idOf(other);
                Members.eventually(
                        () ->
                                node.view()
                                        .node(id)
                                        .orElseThrow()
                                        .raftAddress()
                                        .equals(members.address(id)));
            }
        }
        assertWritable(members.all().get(0));
    }

    private static void assertWritable(RaftMetadata node) {
        Members.eventually(() -> Members.await(node.propose(new Barrier())).isApplied());
    }

    private Path copyOf(int id) throws IOException {
        Path from = members.options(id).dataDir();
        Path to = directory.resolve("copy-" + id);
        try (Stream<Path> files = Files.walk(from)) {
            files.forEach(file -> copy(file, to.resolve(from.relativize(file).toString())));
        }
        return to;
    }

    private static void copy(Path from, Path to) {
        try {
            Files.copy(from, to);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String port(int id) {
        return port(members.address(id));
    }

    private static String port(String address) {
        return address.substring(address.lastIndexOf(':') + 1);
    }

    private static String freeAddress() {
        try {
            return "127.0.0.1:" + RaftMetadata.freePort("127.0.0.1");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
