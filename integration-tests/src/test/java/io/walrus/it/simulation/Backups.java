package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.backup.BackupCommands.Result;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An operator who backs up the whole cluster during the faults, and restores the {@link
 * SharedTopic}. Each snapshot must have every record of that topic that was committed before its
 * run began, at the same place and offset and with the same time, whatever later runs do.
 */
final class Backups implements AutoCloseable {

    private static final String TOPIC = SharedTopic.TOPIC;
    private static final Pattern LOSS =
            Pattern.compile("(\\S+), which the cluster has lost or replaced");
    private static final int KEPT_SNAPSHOTS = 3;
    private static final int COMMAND_MILLIS_MAX = 300_000;

    private final Clients clients;
    private final Timeline time;
    private final Path dir;
    private final BackupCommands commands;
    private final SharedTopic shared;

    /** The values that were committed before each snapshot's run began. */
    private final NavigableMap<Integer, List<String>> promised = new TreeMap<>();

    /** The snapshots whose restore has been started, and may have failed. */
    private final NavigableMap<Integer, Result> restores = new TreeMap<>();

    /** Is restored as well, with the places of its batches that each snapshot must have. */
    private Optional<CompactedTopic> compacted = Optional.empty();

    private final Map<Integer, List<CursorPosition>> promisedBatches = new HashMap<>();

    Backups(Clients clients, SharedTopic shared) {
        this.shared = shared;
        this.clients = clients;
        this.time = clients.time;
        try {
            dir = Files.createTempDirectory("walrus-simulated-backup");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        commands = new BackupCommands(dir);
    }

    void start(Optional<CompactedTopic> alsoRestored) {
        compacted = alsoRestored;
        clients.repeat(
                3_000,
                () -> promised.isEmpty() || time.chance(0.6) ? backUp() : restore(nextToRestore()));
    }

    private Future<Result> backUp() {
        long beginMoment = time.moment();
        List<String> before = shared.checker.committed();
        List<CursorPosition> batches =
                compacted.map(CompactedTopic::acknowledged).orElse(List.of());
        return BlockingClient.start(clients, commands::backUp)
                .onSuccess(
                        result -> {
                            time.note("the backup ends with snapshot " + result.snapshot());
                            if (result.isDone()) {
                                promised.put(result.snapshot(), before);
                                promisedBatches.put(result.snapshot(), batches);
                            }
                            if (reportsUnexplainedLoss(result.messages(), beginMoment)) {
                                time.fail("a backup reports a loss: " + result.messages());
                            }
                        });
    }

    private boolean reportsUnexplainedLoss(String messages, long beginMoment) {
        return (messages.contains("was replaced") && !clients.lost.hasEntriesSince(beginMoment))
                || !LOSS.matcher(messages)
                        .results()
                        .allMatch(loss -> clients.lost.hasEntriesOf(loss.group(1)));
    }

    /** A restore that has failed is resumed first. */
    private int nextToRestore() {
        return restores.isEmpty() || isRestored(restores.lastKey())
                ? promised.lastKey()
                : restores.lastKey();
    }

    boolean hasRestored() {
        return restores.keySet().stream().anyMatch(this::isRestored);
    }

    private boolean isRestored(int snapshot) {
        return clients.idOf(nameFor(snapshot)).isPresent();
    }

    private static String nameFor(int snapshot) {
        return TOPIC + "-" + snapshot;
    }

    private static String compactedNameFor(int snapshot) {
        return CompactedTopic.TOPIC + "-" + snapshot;
    }

    private Future<Result> restore(int snapshot) {
        if (!shared.hasLevel(FeatureLevel.OWNERSHIP)) {
            // The replicas must then write the same small blocks as a node of 0.4.0.
            shared.sizes.excuse(nameFor(snapshot));
        }
        Map<String, String> names = new TreeMap<>(Map.of(TOPIC, nameFor(snapshot)));
        compacted.ifPresent(topic -> names.put(CompactedTopic.TOPIC, compactedNameFor(snapshot)));
        return BlockingClient.start(clients, link -> commands.restore(link, snapshot, names))
                .onSuccess(result -> restores.put(snapshot, result));
    }

    /**
     * Call it after the faults, when every command must succeed.
     *
     * @param mayRestoreAll false if the snapshots have ACLs, which an anonymous client cannot
     *     restore
     */
    void check(boolean mayRestoreAll) {
        if (!restores.isEmpty() && !isRestored(restores.lastKey())) {
            succeed(restore(restores.lastKey()));
        }
        succeed(backUp());
        succeed(Future.succeededFuture(commands.prune(KEPT_SNAPSHOTS)));
        int oldest = Math.max(1, promised.lastKey() - KEPT_SNAPSHOTS + 1);
        if (!isRestored(oldest)) {
            succeed(restore(oldest));
        }
        restores.keySet()
                .forEach(one -> compare(one, clients, nameFor(one), compactedNameFor(one)));
        if (mayRestoreAll && time.chance(0.3)) {
            restoreIntoNewCluster(time.between(oldest, promised.lastKey()));
        }
    }

    private void restoreIntoNewCluster(int snapshot) {
        Cluster cluster = clients.cluster.startAnother();
        var others = new Clients(cluster);
        succeed(BlockingClient.start(others, link -> commands.restore(link, snapshot, Map.of())));
        if (cluster.throttledNanos > 0) {
            time.fail("a restore was slowed by the quota that it restores");
        }
        new DefaultQuota(others).relax();
        compare(snapshot, others, TOPIC, CompactedTopic.TOPIC);
        new Convergence(cluster).await();
        cluster.machines.forEach(Machine::kill);
    }

    private void succeed(Future<Result> command) {
        if (!time.runUntil(command::isComplete, COMMAND_MILLIS_MAX) || command.failed()) {
            throw new AssertionError("a backup command did not finish: " + command);
        } else if (!command.result().isDone()) {
            throw new AssertionError("a backup command failed: " + command.result().messages());
        }
    }

    private void compare(int snapshot, Clients readers, String name, String compactedName) {
        shared.checkCopy(
                "snapshot " + snapshot,
                readers,
                name,
                Objects.requireNonNull(promised.get(snapshot)));
        List<CursorPosition> batches = Objects.requireNonNull(promisedBatches.get(snapshot));
        compacted.ifPresent(topic -> topic.checkRestored(readers, compactedName, batches));
    }

    /** Reads a whole topic. */
    static NavigableMap<CursorPosition, StoredRecord> read(Clients clients, String topic) {
        var records = new TreeMap<CursorPosition, StoredRecord>();
        for (CursorPosition from = CursorPosition.START; ; ) {
            var batch =
                    (Reply.Batch)
                            clients.insist(
                                    new RecordCommand.Read(
                                            topic, from.segment(), from.offset(), 1 << 20));
            long offset = batch.nextOffset() - batch.entries().size();
            for (Buffer entry : batch.entries()) {
                records.put(
                        new CursorPosition(batch.nextSegment(), offset++),
                        StoredRecord.decode(entry));
            }
            var next = new CursorPosition(batch.nextSegment(), batch.nextOffset());
            if (next.equals(from)) {
                return records;
            }
            from = next;
        }
    }

    @Override
    public void close() {
        try (Stream<Path> all = Files.walk(dir)) {
            List<Path> files = all.sorted(Comparator.reverseOrder()).toList();
            for (Path file : files) {
                Files.delete(file);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Copies a backup with one snapshot and one pack from the test resources. */
    static void copyGolden(String backup, Path target) throws IOException {
        for (String name :
                List.of("manifest.jsonl", "snapshots/00000001.jsonl", "packs/00000001.pack")) {
            Files.createDirectories(target.resolve(name).getParent());
            try (var in = Backups.class.getResourceAsStream("/data/" + backup + "/" + name)) {
                Files.copy(Objects.requireNonNull(in), target.resolve(name));
            }
        }
    }
}
