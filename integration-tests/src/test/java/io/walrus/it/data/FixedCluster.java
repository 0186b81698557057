package io.walrus.it.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.client.WalrusClientOptions;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.it.process.NodesUnderTest;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.process.Wire;
import io.walrus.it.released.Release;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * All nodes of a cluster, below one directory. Their addresses for each other are in their files,
 * so they are the same wherever the files are opened: of a part of the loopback network that
 * nothing else uses, and in use by one test of this machine at a time.
 *
 * <p>From 0.4.0 on, the cluster requires a login and has an object store.
 */
final class FixedCluster implements AutoCloseable {

    /** How a reply begins that says: nothing was stored, try again. */
    static final String NO_LEADER = "ERR NO_LEADER";

    private static final long LEADER_NANOS_MAX = 60_000_000_000L;
    private static final int RAFT_PORT = 21_083;
    private static final Map<String, String> SMALL_SEGMENTS =
            NodesUnderTest.smallSegments(10, 20_000);

    private static final String TOKEN = "token-of-operator";

    /**
     * Links to the cluster's directory while it runs. The metadata contains the absolute paths of
     * the object store and of attached locations, so they must be the same on every machine.
     */
    private static final Path LINK = Path.of("/tmp/walrus-fixed-cluster");

    static final Path STORE = LINK.resolve("store");

    private final FileChannel turn;
    private final Release release;
    private final String token;
    private final List<Member> nodes = new ArrayList<>();
    private final List<Wire> wires = new ArrayList<>();

    private FixedCluster(FileChannel turn, Release release) {
        this.release = release;
        this.token = isSecured(release) ? TOKEN : "";
        this.turn = turn;
    }

    /**
     * Starts processes, in empty directories or in used ones, and waits until they serve.
     *
     * @param moreFlags further flags by node id
     */
    static FixedCluster start(
            Release release, Path dir, int count, IntFunction<List<String>> moreFlags)
            throws IOException {
        return start(
                release,
                dir,
                count,
                id -> {
                    List<String> flags = new ArrayList<>(moreFlags.apply(id));
                    flags.addAll(
                            List.of("--log-file", dir.resolve("node" + id + ".txt").toString()));
                    return flags;
                },
                flags -> new Member.OfProcess(NodeUnderTest.launch(variables(release), flags)));
    }

    /** As {@link #start}, with today's nodes in this JVM. */
    static FixedCluster embed(
            Release release, Path dir, int count, IntFunction<List<String>> moreFlags)
            throws IOException {
        return start(
                release,
                dir,
                count,
                moreFlags,
                flags -> {
                    variables(release)
                            .forEach((variable, value) -> flags.addAll(List.of(variable, value)));
                    return Member.Embedded.launch(flags);
                });
    }

    private static FixedCluster start(
            Release release,
            Path dir,
            int count,
            IntFunction<List<String>> moreFlags,
            Function<List<String>, Member> launcher)
            throws IOException {
        FileChannel turn =
                FileChannel.open(
                        Path.of(System.getProperty("java.io.tmpdir"), "walrus-members.lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        var members = new FixedCluster(turn, release);
        try {
            turn.lock();
            Files.deleteIfExists(LINK);
            if (isSecured(release)) {
                Files.createSymbolicLink(LINK, dir.toAbsolutePath());
                Files.createDirectories(dir.resolve("store"));
                Files.writeString(dir.resolve("token"), TOKEN);
                Files.copy(
                        Release.V0_3_0.file("tokens.json"),
                        dir.resolve("tokens.json"),
                        StandardCopyOption.REPLACE_EXISTING);
            }
            boolean isNew = !Files.exists(dir.resolve("node1"));
            for (int id = 1; id <= count; id++) {
                List<String> flags = flags(dir, id, count, isNew);
                flags.addAll(moreFlags.apply(id));
                members.nodes.add(launcher.apply(flags));
                if (isNew) {
                    members.nodes.get(id - 1).awaitReady();
                }
            }
            for (Member node : members.nodes) {
                node.awaitReady();
                members.wires.add(new Wire(node.clientPort()).loggedIn(members.token));
            }
            return members;
        } catch (IOException | RuntimeException failed) {
            members.close();
            throw failed;
        }
    }

    private static boolean isSecured(Release release) {
        return release.isAtLeast(Release.V0_4_0);
    }

    private static Map<String, String> variables(Release release) {
        var variables = new HashMap<>(SMALL_SEGMENTS);
        if (isSecured(release)) {
            variables.put("WALRUS_CLUSTER_SECRET", "secret");
            variables.put("WALRUS_TOKENS_FILE", LINK.resolve("tokens.json").toString());
            variables.put("WALRUS_OBJECT_STORE", STORE.toString());
        }
        return variables;
    }

    private static List<String> flags(Path dir, int id, int count, boolean isNew) {
        var flags = new ArrayList<String>();
        flags.addAll(List.of("--node-id", Integer.toString(id)));
        flags.addAll(List.of("--data-dir", dir.resolve("node" + id).toString()));
        flags.addAll(List.of("--client-port", "0"));
        flags.addAll(List.of("--raft-host", host(id, count)));
        flags.addAll(List.of("--raft-port", Integer.toString(RAFT_PORT)));
        if (isNew && id > 1) {
            flags.addAll(List.of("--join", host(1, count) + ":" + RAFT_PORT));
        }
        return flags;
    }

    private static String host(int id, int count) {
        return "127.83.%d.%d".formatted(count, id);
    }

    /** Returns the release that has written the files, or is writing them. */
    Release release() {
        return release;
    }

    List<String> addresses() {
        return nodes.stream().map(node -> "127.0.0.1:" + node.clientPort()).toList();
    }

    WalrusClientOptions clientOptions() {
        var options =
                new WalrusClientOptions()
                        .setAddresses(addresses())
                        .setRequestTimeoutMillis((int) KafkaClients.TIMEOUT.toMillis());
        return token.isEmpty() ? options : options.setToken(token);
    }

    /** Opens another connection to the first node. */
    Wire logIn(String login) throws IOException {
        return new Wire(nodes.get(0).clientPort()).loggedIn(login);
    }

    KafkaClients kafka() {
        return new KafkaClients(kafkaAddresses(), token);
    }

    private String kafkaAddresses() {
        return nodes.stream()
                .map(node -> "127.0.0.1:" + node.kafkaPort())
                .collect(Collectors.joining(","));
    }

    /** Runs a {@code walrus} command against the cluster, and returns its output if it succeeds. */
    String run(String... words) throws IOException {
        var args = new ArrayList<String>(List.of("--addr", String.join(",", addresses())));
        if (!token.isEmpty()) {
            args.addAll(List.of("--token-file", LINK.resolve("token").toString()));
        }
        args.addAll(List.of(words));
        WalrusJar.Result result =
                LoadedJar.runWithNodeCommands(WalrusJar.path(), args.toArray(String[]::new));
        if (result.exitCode() != 0) {
            throw new IOException(
                    "expected exit code 0 from %s, got %d: %s"
                            .formatted(args, result.exitCode(), result.err()));
        }
        return result.out();
    }

    /** Asks one node after the other. */
    String ask(int turnOf, String request) throws IOException {
        return wires.get(turnOf % wires.size()).ask(request);
    }

    /** As {@link #ask}, for a reply that is not text. */
    byte[] askForBytes(int turnOf, String request) throws IOException {
        Wire wire = wires.get(turnOf % wires.size());
        wire.send(request);
        return wire.receiveBytes();
    }

    /** Spreads the requests over the nodes, and sends them all before it waits for a reply. */
    void askAll(List<String> requests) throws IOException {
        for (int n = 0; n < requests.size(); n++) {
            wires.get(n % wires.size()).send(requests.get(n));
        }
        for (int n = 0; n < requests.size(); n++) {
            wires.get(n % wires.size()).receive();
        }
    }

    /**
     * As {@link #ask}, again while the topic changes hands, as it does after a start or when a node
     * is not heard of in time.
     */
    String askUntilThereIsALeader(int turnOf, String request) throws IOException {
        long endNanos = System.nanoTime() + LEADER_NANOS_MAX;
        return await().dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .forever()
                .until(
                        () -> ask(turnOf, request),
                        reply -> !reply.startsWith(NO_LEADER) || System.nanoTime() - endNanos >= 0);
    }

    /** Sends a request that must succeed to the first node. */
    void ok(String request) throws IOException {
        assertThat(askUntilThereIsALeader(0, request)).as(request).startsWith("OK");
    }

    /**
     * Adds the entries of a segment to the map, by place, and returns the reply that ended them.
     */
    String fetchSegment(String topic, int segment, Map<String, String> found) throws IOException {
        for (int offset = 0; ; offset++) {
            String reply =
                    askUntilThereIsALeader(
                            segment + offset, "FETCH %s %d %d".formatted(topic, segment, offset));
            String next = "OK " + (offset + 1) + " ";
            if (!reply.startsWith(next)) {
                return reply;
            }
            found.put(segment + " " + offset, reply.substring(next.length()));
        }
    }

    int count() {
        return nodes.size();
    }

    void kill() {
        endAll(Member::kill);
    }

    /** Ends the node with the highest id, and sends no more requests to it. */
    void killOne() throws IOException {
        wires.remove(wires.size() - 1).close();
        nodes.remove(wires.size()).kill();
    }

    void stop() {
        endAll(Member::stop);
    }

    /** Ends them all at once, so that none waits to hand over to another. */
    private void endAll(Consumer<Member> end) {
        Executor threads = task -> new Thread(task, "end-member").start();
        List<CompletableFuture<Void>> ends =
                nodes.stream()
                        .map(node -> CompletableFuture.runAsync(() -> end.accept(node), threads))
                        .toList();
        nodes.clear();
        ends.forEach(CompletableFuture::join);
    }

    @Override
    public void close() throws IOException {
        for (Wire wire : wires) {
            wire.close();
        }
        kill();
        Files.deleteIfExists(LINK);
        turn.close();
    }
}
