package io.walrus.cli.backup;

import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Progress;
import io.walrus.internal.Policy;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.internal.backup.ClusterSettings;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.Partition;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * One run of {@code walrus backup}, which adds a snapshot and changes no earlier one.
 *
 * <p>The state of groups is copied before the topics are even listed. It therefore never refers to
 * an entry or a dead letter that the backup lacks.
 *
 * <p>A partition is copied as one view of the metadata shows it, with exactly the generations of
 * its segments. Mixing two views could lose a key whose newer value is beyond the end, or keep a
 * value whose tombstone has gone. If a compaction replaces a segment first, the run takes a new
 * view, and pauses the partition's compaction until it has copied the rest.
 *
 * <p>If the cluster uses transactions, the run then takes all snapshots again during one {@link
 * CommitPause}, and copies what was added. This comes last, so that little can be removed before it
 * is copied, and so that a run which cannot read a partition delays no commit.
 */
final class BackupRun {

    /**
     * How often a partition's copy may be overtaken by the removal or compaction of its segments.
     */
    private static final int SNAPSHOTS_MAX = 20;

    private static final int WARNINGS_MAX = 50;

    /** See the options of {@link CreateBackupCommand}. */
    record Options(
            boolean skipsLost,
            boolean repairs,
            boolean allowsOtherCluster,
            boolean withPasswords) {}

    private final BackupCalls calls;
    private final BackupSource source;
    private final BackupDirectory directory;
    private final BlockStore store;
    private final CliStreams streams;
    private final Options options;

    /** The previous snapshot and this one, by partition id. */
    private final Map<Long, Part> previous = new HashMap<>();

    private final SortedMap<Long, Part> parts = new ConcurrentSkipListMap<>();

    /**
     * What this run had copied before a pass replaced segments, by partition id and topic offset.
     */
    private final Map<Long, Map<Long, BackupBlock>> superseded = new ConcurrentHashMap<>();

    private final Set<String> deleted = new ConcurrentSkipListSet<>();
    private List<Integer> damaged = List.of();

    BackupRun(BackupCalls calls, BackupDirectory directory, CliStreams streams, Options options)
            throws IOException {
        this.calls = calls;
        this.source = new BackupSource(calls);
        this.directory = directory;
        this.store = directory.blocks();
        this.streams = streams;
        this.options = options;
    }

    /** Returns the new snapshot once it is durable. */
    BackupManifest run(UUID id, Instant time) throws IOException {
        ClusterCatalog catalog = catalog();
        String clusterId = catalog.cluster().id().orElse("");
        Optional<BackupManifest> before = directory.newest(any -> true);
        before.ifPresent(
                snapshot -> {
                    checkMayContinue(snapshot.clusterId(), clusterId);
                    previous.putAll(snapshot.partitionsById());
                });
        // A user who may not read the policy should not find out after hours of copying.
        new PolicyCopy(calls).read(catalog, false);
        directory.chooseFormat(catalog.hasLevel(BackupCalls.SAFEGUARDS_LEVEL));
        if (catalog.hasLevel(BackupCalls.SAFEGUARDS_LEVEL)) {
            source.useExtendedSnapshots();
        }
        var check = new BackupCheck(directory, streams);
        if (options.repairs()) {
            check.readAll(directory.numbers());
        }
        boolean needsRepair =
                options.repairs()
                        || before.map(BackupManifest::number).orElse(0) < directory.lastNumber()
                        || (before.isPresent() && !check.isComplete(before.get()));
        BackupManifest manifest;
        try {
            copyAll(true);
            copyAll(false);
            if (catalog().cluster().hasTransactions()) {
                copyWholeTransactions();
            }
            dropIncompleteTopics();
            if (needsRepair) {
                repairEarlierSnapshots();
                damaged = check.damagedAmong(directory.numbers());
            }
            // Read last, so that it has the ACLs of the topics that were created meanwhile.
            ClusterCatalog last = catalog();
            Optional<Policy> policy = new PolicyCopy(calls).read(last, options.withPasswords());
            if (policy.isPresent() || last.hasLevel(BackupCalls.INTEGRITY_LEVEL)) {
                // The level may have risen meanwhile, and earlier releases would ignore what it
                // adds.
                directory.chooseFormat(true);
            }
            ClusterSettings cluster = last.cluster();
            checkSameHistory(clusterId, cluster);
            manifest =
                    new BackupManifest(
                            directory.nextNumber(),
                            id.toString(),
                            time.truncatedTo(ChronoUnit.SECONDS),
                            cluster,
                            List.copyOf(parts.values()),
                            policy);
        } catch (IOException | RuntimeException failure) {
            try {
                store.discard();
            } catch (IOException leftToPruning) {
                failure.addSuppressed(leftToPruning);
            }
            throw failure;
        }
        directory.add(manifest);
        for (String topic : deleted) {
            streams.err()
                    .printf(
                            "The topic %s was deleted during the backup and is not part of it.%n",
                            topic);
        }
        before.ifPresent(snapshot -> warnOfLosses(snapshot, manifest));
        return manifest;
    }

    /** The earlier snapshots that this run found damaged, and could not repair. */
    List<Integer> damagedSnapshots() {
        return damaged;
    }

    private ClusterCatalog catalog() {
        ClusterCatalog page = calls.catalog();
        if (page.restoring().isPresent()) {
            throw CliFailure.refused(
                    "the cluster has an unfinished restore; finish it with 'walrus restore' first");
        }
        return page;
    }

    /**
     * Another cluster's snapshots would push this one's out when the directory is pruned. The id of
     * a recovered cluster extends that of its predecessor.
     */
    private void checkMayContinue(String before, String now) {
        if (!options.allowsOtherCluster() && !now.equals(before) && !now.startsWith(before + "_")) {
            throw CliFailure.refused(
                    "%s is for backups of the cluster %s, but this is the cluster %s; choose another directory, or add --allow-other-cluster if this cluster replaces that one"
                            .formatted(directory, before, now));
        }
    }

    /** During an interruption, the nodes may have been started from old copies. */
    private void checkSameHistory(String clusterId, ClusterSettings cluster) throws IOException {
        var replaced =
                CliFailure.refused(
                        "the cluster was replaced or lost entries during the backup, so no snapshot was made; run the backup again");
        if (!clusterId.equals(cluster.id().orElse(""))) {
            throw replaced;
        }
        if (calls.wasInterrupted()) {
            calls.forEach(
                    List.copyOf(parts.values()),
                    part -> {
                        if (!new PartitionCopy(source, store, part)
                                .isStillInCluster(earlier(part))) {
                            throw replaced;
                        }
                    });
        }
    }

    private void repairEarlierSnapshots() throws IOException {
        for (int number : directory.numbers()) {
            calls.forEach(
                    directory
                            .intactSnapshot(number)
                            .map(BackupManifest::partitions)
                            .orElse(List.of()),
                    earlier -> {
                        Part part = parts.get(earlier.id());
                        if (part != null) {
                            new PartitionCopy(source, store, part).repair(earlier);
                        }
                    });
        }
    }

    private void warnOfLosses(BackupManifest before, BackupManifest after) {
        List<String> losses = SnapshotChanges.losses(before, after);
        if (losses.isEmpty()) {
            return;
        }
        PrintStream err = streams.err();
        err.printf(
                "Warning: snapshot %d lacks data that snapshot %d has:%n",
                after.number(), before.number());
        losses.stream().limit(WARNINGS_MAX).forEach(loss -> err.println("  " + loss));
        if (losses.size() > WARNINGS_MAX) {
            err.printf("  ... and %,d more%n", losses.size() - WARNINGS_MAX);
        }
        err.printf(
                "Until that snapshot is pruned, you can restore a topic with 'walrus restore %s --snapshot %s --topic NAME'.%n",
                directory, before.number());
    }

    /** Takes all snapshots first, so that they are close together in time. */
    private void copyAll(boolean internal) throws IOException {
        snapshotAll(internal);
        List<Part> found =
                parts.values().stream().filter(part -> part.isInternal() == internal).toList();
        try (var progress = progressOf(internal ? "copy groups" : "copy topics", found)) {
            calls.forEach(
                    found,
                    part -> {
                        copy(part, progress);
                        source.resumeCompaction(part);
                    });
        }
    }

    /**
     * Extends the copy to a moment between two commits. A partition that needs a new snapshot is
     * past that moment, so all of them then get another round, with less to copy.
     */
    private void copyWholeTransactions() throws IOException {
        var pause = new CommitPause(calls);
        for (int rounds = 1; ; rounds++) {
            pause.during(
                    () -> {
                        snapshotAll(true);
                        snapshotAll(false);
                    });
            Optional<Part> overtaken = copyRest();
            if (overtaken.isEmpty()) {
                break;
            }
            if (rounds == SNAPSHOTS_MAX) {
                throw removedTooFast(overtaken.get());
            }
            calls.forEach(
                    parts.values().stream().filter(Part::isCompacted).toList(),
                    source::pauseCompaction);
        }
        calls.forEach(List.copyOf(parts.values()), source::resumeCompaction);
    }

    /**
     * Returns a partition that needed a new snapshot, if any. Groups come first, because their
     * segments are removed the soonest.
     */
    private Optional<Part> copyRest() throws IOException {
        List<Part> captured =
                parts.values().stream()
                        .sorted(Comparator.comparing(part -> !part.isInternal()))
                        .toList();
        try (var progress = progressOf("catch up", captured)) {
            calls.forEach(captured, part -> copy(part, progress));
        }
        return captured.stream()
                .filter(part -> !part.equals(parts.getOrDefault(part.id(), part)))
                .findFirst();
    }

    private Progress progressOf(String label, List<Part> copied) {
        return Progress.ofEntries(streams, label, copied.stream().mapToLong(Part::missing).sum());
    }

    /** Since an earlier call, topics may have been deleted, and created again. */
    private void snapshotAll(boolean internal) throws IOException {
        var names = new TreeMap<Long, String>();
        for (ClusterCatalog.Listed one : calls.partitions()) {
            String name = one.name();
            if (one.isInternal() == internal
                    && !Partition.of(name).topic().equals(TopicStates.TRANSACTIONS_TOPIC)) {
                names.put(one.id(), name);
            }
        }
        for (Part part : List.copyOf(parts.values())) {
            if (part.isInternal() == internal && !names.containsKey(part.id())) {
                dropDeleted(part.name(), part.id());
            }
        }
        names.values().forEach(name -> deleted.remove(Partition.of(name).topic()));
        calls.forEach(List.copyOf(names.entrySet()), one -> snapshot(one.getValue(), one.getKey()));
    }

    private void dropDeleted(String name, long id) {
        parts.remove(id);
        if (!BackupManifest.isInternal(name)) {
            deleted.add(Partition.of(name).topic());
        }
    }

    /** Records the partition's current state, with the blocks that this run already has. */
    private void snapshot(String name, long id) {
        Part copied = parts.get(id);
        Optional<SavedPartition> state = source.snapshot(name, id);
        if (state.isEmpty()) {
            dropDeleted(name, id);
            return;
        }
        var part = new Part(state.get(), new TreeMap<>());
        if (copied != null && part.isCompacted()) {
            superseded
                    .computeIfAbsent(id, none -> new HashMap<>())
                    .putAll(copied.blocksByTopicOffset());
        }
        for (SavedSegment segment : part.segments()) {
            List<BackupBlock> blocks =
                    copied != null && copied.hasSameGeneration(segment)
                            ? copied.blocksOf(segment)
                            : List.of();
            if (!segment.isLost()) {
                if (!blocks.isEmpty() && BackupBlock.spanOf(blocks) <= segment.count()) {
                    part.blocks().put(segment.number(), new ArrayList<>(blocks));
                }
            } else if (earlier(part).completeCopyOf(part, segment).isEmpty()
                    && earlier(part).blocksAround(part, segment).isEmpty()) {
                // Fails before anything is copied.
                checkMayBeSkipped(part, segment);
            }
        }
        parts.put(id, part);
    }

    /** Returns the partition in the previous snapshot, or one without segments. */
    private Part earlier(Part part) {
        Part earlier = previous.get(part.id());
        return earlier != null && earlier.isSameAs(part)
                ? earlier
                : new Part(part.snapshot().withSegments(0, List.of()), new TreeMap<>());
    }

    private void checkMayBeSkipped(Part part, SavedSegment segment) {
        if (!options.skipsLost()
                && !segment.loss().isGivenUp()
                && earlier(part).segments().stream()
                        .noneMatch(one -> one.number() == segment.number() && one.isLost())) {
            throw CliFailure.refused(
                    "the cluster has lost %s, so no new backup was made; add --skip-lost to back up everything else"
                            .formatted(part.describe(segment)));
        }
    }

    /**
     * If retention, a trim, a compaction or a group's rollover removes a segment first, the copy
     * continues from a new snapshot. A pass that was already running may do that once for each
     * segment that it publishes, which does not count as an attempt. Neither does a bad object in
     * the object store, which the cluster finds only when it is read.
     */
    private void copy(Part first, Progress progress) throws IOException {
        Part part = first;
        for (int attempts = 1; part != null && !copySegments(part, progress); ) {
            Part overtaken = part;
            snapshot(part.name(), part.id());
            part = parts.get(part.id());
            progress.addToTotal((part == null ? 0 : part.missing()) - overtaken.missing());
            if (part == null) {
                break;
            }
            boolean isSamePass =
                    part.pass() == overtaken.pass()
                            && part.passProgress() > overtaken.passProgress();
            if (!isSamePass && !part.hasFoundLossSince(overtaken) && attempts++ == SNAPSHOTS_MAX) {
                throw removedTooFast(part);
            }
            if (part.isCompacted()) {
                source.pauseCompaction(part);
            }
        }
    }

    private static CliFailure removedTooFast(Part part) {
        return CliFailure.refused(
                "the segments of %s are removed faster than they can be copied; let the topic keep more, and run the backup again"
                        .formatted(part.name()));
    }

    /** Returns false if the partition or one of its segments no longer exists. */
    private boolean copySegments(Part part, Progress progress) throws IOException {
        var copy = new PartitionCopy(source, store, part);
        Map<Long, BackupBlock> copied = superseded.getOrDefault(part.id(), Map.of());
        if (!copy.copy(earlier(part), copied, options.repairs(), progress)) {
            return false;
        }
        copy.fillLostSegments(earlier(part));
        part.segments().stream()
                .filter(SavedSegment::isLost)
                .forEach(segment -> checkMayBeSkipped(part, segment));
        return true;
    }

    /**
     * Makes the partitions agree where the cluster changed during the run. A topic that was deleted
     * is dropped with its groups. Any other gets the settings of partition 0, and the partitions
     * that were listed.
     */
    private void dropIncompleteTopics() {
        parts.values().removeIf(part -> deleted.contains(Partition.of(part.name()).topic()));
        var byTopic = new HashMap<String, List<Part>>();
        for (Part part : List.copyOf(parts.values())) {
            Partition partition = Partition.of(part.name());
            List<Part> topic =
                    byTopic.computeIfAbsent(partition.topic(), name -> new ArrayList<>());
            if (partition.index() == 0) {
                // Ids ascend, so anything here belongs to a deleted topic of the same name.
                topic.forEach(old -> parts.remove(old.id()));
                topic.clear();
            }
            topic.add(part);
        }
        for (List<Part> topic : byTopic.values()) {
            if (Partition.of(topic.get(topic.size() - 1).name()).index() >= topic.size()) {
                // A restore has added the topic between two pages of the catalog.
                topic.forEach(part -> parts.remove(part.id()));
                continue;
            }
            SavedPartition.Settings settings = topic.get(0).snapshot().settings();
            for (Part part : topic) {
                SavedPartition agreed = part.snapshot().withTopic(topic.size(), settings);
                parts.put(part.id(), new Part(agreed, part.blocks()));
            }
        }
        parts.values()
                .removeIf(
                        part ->
                                part.group()
                                        .filter(group -> !parts.containsKey(group.partitionId()))
                                        .isPresent());
    }
}
