package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Progress;
import io.walrus.internal.LoadBoundary;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.internal.backup.ClusterSettings;
import io.walrus.internal.backup.LoadReply;
import io.walrus.internal.backup.RestoreRequest;
import io.walrus.internal.backup.RestoreStep;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;

/**
 * One run of {@code walrus restore}. It loads the segments, stages the partitions, and then has the
 * cluster publish all of them at once. Every step may be repeated, so a run after an interruption
 * starts again and skips the entries that the nodes already have. It does not store the policy
 * again, which an operator may have changed meanwhile.
 */
final class RestoreRun {

    /** Keeps a step well below the size limit of a metadata command. */
    private static final int STAGED_SEGMENTS_MAX = 500;

    private static final int STAGED_PARTS_MAX = 5_000;

    /**
     * A larger block is one large entry, for whose compression a node first has to reserve memory.
     */
    private static final int PACKED_BLOCK_BYTES_MAX = SegmentDump.BLOCK_BYTES_MAX;

    /** Limits the memory that a node needs for one request. */
    private static final int LOADED_ENTRIES_MAX = 10_000;

    /** How often a segment may have to start over, because its replicas changed or failed. */
    private static final int REWINDS_MAX = 10;

    /** Ends the id of a whole restore that has left out its snapshot's policy. */
    private static final String WITHOUT_POLICY = "/skip-access";

    private final BackupCalls calls;
    private final FrameLimit limit;
    private final BackupDirectory directory;
    private final BlockStore store;
    private final RestoredTopics topics;
    private final CliStreams streams;

    /** Lets one thread at a time send an entry beyond the frame limit. */
    private final Object largeLoads = new Object();

    private String restoreId = "";
    private boolean hasSafeguards;
    private boolean allowsBoundaries;

    RestoreRun(
            BackupCalls calls,
            FrameLimit limit,
            BackupDirectory directory,
            RestoredTopics topics,
            CliStreams streams)
            throws IOException {
        this.calls = calls;
        this.limit = limit;
        this.directory = directory;
        this.store = directory.blocks();
        this.topics = topics;
        this.streams = streams;
    }

    /**
     * Returns the part of the snapshot that was restored. Single topics come without the policy.
     */
    BackupManifest run(OptionalInt number, boolean skipsPolicy, boolean skipsSpaceCheck)
            throws IOException {
        ClusterCatalog catalog = calls.catalogAfter(0);
        BackupManifest snapshot =
                number.isPresent() ? directory.snapshot(number.getAsInt()) : choose(catalog);
        if (!topics.areIn(snapshot)) {
            var lacking = new TreeSet<>(topics.names().keySet());
            lacking.removeAll(snapshot.topics());
            throw CliFailure.refused(
                    "snapshot %d has no topic %s; omit --snapshot to use the newest snapshot that has it"
                            .formatted(snapshot.number(), lacking.first()));
        }
        restoreId = idOf(snapshot, skipsPolicy, catalog);
        hasSafeguards = catalog.hasLevel(BackupCalls.SAFEGUARDS_LEVEL);
        allowsBoundaries = catalog.hasLevel(BackupCalls.OWNERSHIP_LEVEL);
        checkTarget(catalog);
        BackupManifest selected = topics.select(snapshot);
        checkLevel(selected, catalog);
        if (!skipsSpaceCheck) {
            checkSpace(selected, catalog);
        }
        checkFits(new BackupCheck(directory, streams).verify(selected));
        checkUnchanged(catalog);
        if (snapshot.policy().isPresent()) {
            streams.err().println(restorePolicy(snapshot, catalog));
        }
        List<Part> parts = begin(selected, catalog);
        try {
            loadAll(parts);
            calls.forEach(parts, this::stage);
            if (!topics.isWholeCluster()) {
                restoreKafkaOffsets(snapshot, selected.partitions(), parts);
            }
            finish(parts);
        } catch (CliFailure failure) {
            throw failure.followedBy(
                    "The restore is unfinished; run the same command again to resume it, or 'walrus restore --abort' to abandon it");
        }
        return selected;
    }

    /** The id tells a resumed run whether the first one has stored the policy. */
    private String idOf(BackupManifest snapshot, boolean skipsPolicy, ClusterCatalog catalog) {
        String id = topics.restoreId(snapshot);
        String pending = catalog.pendingRestore().orElse("");
        if (!topics.isWholeCluster() || snapshot.policy().isEmpty() || pending.equals(id)) {
            return id;
        }
        if (!skipsPolicy && pending.equals(id + WITHOUT_POLICY)) {
            throw CliFailure.refused(
                    "the unfinished restore began with --skip-access; add that option to resume it, or abandon it with 'walrus restore --abort'");
        }
        return skipsPolicy ? id + WITHOUT_POLICY : id;
    }

    /** Verifying may take hours, and a restore that was aborted meanwhile must not begin again. */
    private void checkUnchanged(ClusterCatalog before) {
        Optional<String> pending = calls.catalog().pendingRestore();
        if (!pending.equals(before.pendingRestore())) {
            throw CliFailure.refused(
                    "another command has begun, aborted or finished a restore meanwhile, so nothing was changed");
        }
    }

    /** Returns a report for the operator. */
    private String restorePolicy(BackupManifest snapshot, ClusterCatalog catalog) {
        if (!topics.isWholeCluster() || restoreId.endsWith(WITHOUT_POLICY)) {
            return PolicyCopy.SKIPPED;
        }
        if (catalog.pendingRestore().isPresent()) {
            return PolicyCopy.RESUMED;
        }
        // A restore that cannot begin must leave no policy. Version 0.4.0 does not know this step.
        Reply reply =
                calls.ask(
                        request(new RestoreStep.Check(beginning(snapshot, catalog))),
                        Set.of(ErrorCode.BAD_REQUEST));
        if (reply instanceof Reply.Err err && !ErrorToken.isReleasedUnknownStep(err.message())) {
            throw ServerConnection.refused(err);
        }
        return new PolicyCopy(calls).restore(snapshot.policy().orElseThrow(), catalog);
    }

    /** Abandons the unfinished restore, and returns whether there was one. */
    static boolean abort(BackupCalls calls) {
        ClusterCatalog catalog = calls.catalog();
        Optional<String> pending = catalog.pendingRestore();
        if (pending.isPresent() && !catalog.hasExtendedRestores()) {
            throw CliFailure.refused(
                    "a node runs an earlier release, which cannot abort a restore; upgrade all nodes, or start them again with empty data directories");
        }
        pending.ifPresent(
                id -> calls.call(new RestoreRequest(id, new RestoreStep.Abort()).toCommand()));
        return pending.isPresent();
    }

    /**
     * Returns the snapshot of the unfinished restore, since a backup may have run in the meantime.
     * Otherwise it returns the newest that has the topics, but never skips a damaged one.
     */
    private BackupManifest choose(ClusterCatalog catalog) throws IOException {
        Optional<String> pending =
                catalog.pendingRestore().map(id -> id.replace(WITHOUT_POLICY, ""));
        if (pending.isPresent()) {
            Optional<BackupManifest> resumed =
                    directory.newest(one -> topics.restoreId(one).equals(pending.get()));
            if (resumed.isPresent()) {
                return resumed.get();
            }
        }
        for (int number : directory.numbers().descendingSet()) {
            Optional<BackupManifest> snapshot = directory.intactSnapshot(number);
            if (snapshot.isEmpty()) {
                throw CliFailure.refused(
                        "%s %s; choose another snapshot with --snapshot"
                                .formatted(directory.fileOf(number), BackupManifest.DAMAGED));
            } else if (topics.areIn(snapshot.get())) {
                return snapshot.get();
            }
        }
        throw CliFailure.refused(
                "no snapshot has %s; 'walrus snapshot list %s -o json' shows the topics of each"
                        .formatted(String.join(" and ", topics.names().keySet()), directory));
    }

    private void checkTarget(ClusterCatalog catalog) {
        List<ClusterCatalog.Listed> existing = catalog.partitions();
        if (topics.isWholeCluster() && !existing.isEmpty()) {
            throw CliFailure.refused(
                    "a restore requires a cluster without topics, but this one has the topic %s; nothing was changed. To add single topics to this cluster, use --topic"
                            .formatted(existing.get(0).name()));
        }
        Optional<String> pending = catalog.pendingRestore();
        if (pending.isPresent() && !pending.get().equals(restoreId)) {
            throw CliFailure.refused(
                    "the cluster has an unfinished restore of another backup or of other topics; resume it with its own command, or abandon it with 'walrus restore --abort'");
        }
        if (pending.isPresent()) {
            streams.err().println("Resuming the unfinished restore.");
        }
        if (!topics.isWholeCluster() && !catalog.hasExtendedRestores()) {
            throw CliFailure.refused(
                    "a node runs an earlier release, which cannot restore single topics; upgrade all nodes of the cluster");
        }
        for (ClusterCatalog.Listed partition : calls.partitions()) {
            String name = partition.name();
            if (topics.names().containsValue(name)) {
                throw CliFailure.refused(
                        "the cluster already has the topic %s, so nothing was changed; restore it under another name with --as, or delete it first"
                                .formatted(name));
            }
        }
    }

    private static void checkLevel(BackupManifest selected, ClusterCatalog target) {
        int level = selected.featureLevel();
        if (level > 0 && !target.hasLevel(level)) {
            throw CliFailure.refused(
                    target.describeLackOf(
                            level, "restoring the groups of snapshot " + selected.number()));
        }
    }

    private static RestoreStep.Begin beginning(BackupManifest snapshot, ClusterCatalog target) {
        return new RestoreStep.Begin(
                Optional.of(snapshot.partitions().size()),
                featuresOf(snapshot, target),
                snapshot.cluster());
    }

    /** Fails the command if the node is too old to check these features itself. */
    private static RestoreStep.Features featuresOf(BackupManifest selected, ClusterCatalog target) {
        boolean isCompacted = selected.partitions().stream().anyMatch(Part::isCompacted);
        if (isCompacted) {
            checkCanRestore("compacted topics", target);
        }
        if (selected.hasTransactions()) {
            checkCanRestore("transactions", target);
        }
        return new RestoreStep.Features(isCompacted, selected.hasTransactions());
    }

    /** Returns the partitions with the names and ids that they get in the cluster. */
    private List<Part> begin(BackupManifest selected, ClusterCatalog target) {
        List<Part> parts = selected.partitions();
        if (topics.isWholeCluster()) {
            calls.call(request(beginning(selected, target)));
            return parts;
        }
        List<String> names = List.copyOf(topics.names().values());
        var step =
                new RestoreStep.BeginTopics(
                        RestoredTopics.idCount(parts), featuresOf(selected, target), names);
        calls.call(request(step));
        Optional<Long> firstId = calls.catalog().firstIdOf(restoreId);
        if (firstId.isEmpty()) {
            throw CliFailure.refused("another command has aborted or finished this restore");
        }
        return topics.renamed(parts, firstId.get());
    }

    private static void checkCanRestore(String what, ClusterCatalog target) {
        if (!target.hasExtendedRestores()) {
            throw CliFailure.refused(
                    "a node runs an earlier release, which cannot restore %s; upgrade all nodes, and run 'walrus cluster upgrade'"
                            .formatted(what));
        }
    }

    private void checkSpace(BackupManifest selected, ClusterCatalog catalog) throws IOException {
        ClusterSettings defaults = topics.isWholeCluster() ? selected.cluster() : catalog.cluster();
        MetricsReport cluster =
                ServerConnection.report(calls.call(new Command.Metrics()), MetricsReport.class);
        new RestoreSpace(store, selected.partitions(), defaults.replicas())
                .check(cluster, catalog.pendingRestore().isPresent());
    }

    private void checkFits(int entryBytes) {
        if (!limit.admitsStored(entryBytes)) {
            throw CliFailure.refused(
                    "the backup has an entry of %d bytes, but the nodes accept requests of only %d; restart them with a higher frameBytesMax"
                            .formatted(entryBytes, limit.bytesMax()));
        }
    }

    private BackupCommand.Restore request(RestoreStep step) {
        return new RestoreRequest(restoreId, step).toCommand();
    }

    private void loadAll(List<Part> parts) throws IOException {
        List<Map.Entry<Part, SavedSegment>> segments =
                parts.stream()
                        .flatMap(
                                part ->
                                        part.segments().stream()
                                                .filter(
                                                        segment ->
                                                                !part.blocksOf(segment).isEmpty())
                                                .map(segment -> Map.entry(part, segment)))
                        .toList();
        try (var progress =
                Progress.ofEntries(
                        streams,
                        "restore",
                        segments.stream().mapToLong(one -> one.getValue().count()).sum())) {
            List<SegmentLoad> loads =
                    segments.stream()
                            .map(one -> new SegmentLoad(one.getKey(), one.getValue(), progress))
                            .toList();
            var rounds = new RestoreRounds(store, loads);
            for (var round = rounds.next(); !round.isEmpty(); round = rounds.next()) {
                calls.forEach(round, one -> one.getKey().loadUntil(one.getValue()));
            }
        }
    }

    /** Sends one segment to the nodes, on one thread at a time. */
    private final class SegmentLoad implements RestoreRounds.Target {
        private final Part part;
        private final SavedSegment segment;
        private final Progress progress;
        private final NavigableMap<Long, BackupBlock> blocks;
        private long offset;
        private int rewinds;

        SegmentLoad(Part part, SavedSegment segment, Progress progress) {
            this.part = part;
            this.segment = segment;
            this.progress = progress;
            this.blocks = part.blocksByOffset(segment);
        }

        @Override
        public NavigableMap<Long, BackupBlock> blocksByOffset() {
            return blocks;
        }

        @Override
        public long offset() {
            return offset;
        }

        /**
         * Each reply says where to continue, which is further on in a resumed restore and further
         * back after a failure.
         */
        @Override
        public void loadUntil(long end) throws IOException {
            var reader = new SegmentCursor(blocks, boundariesOf(part, segment));
            int replicas = part.replicas();
            boolean compresses = compresses(part, segment);
            while (offset < end) {
                var load =
                        new BackupCommand.Load(
                                part.name(),
                                part.id(),
                                replicas,
                                segment.number(),
                                segment.count(),
                                offset,
                                reader.batchAt(offset));
                Reply sent = send(load.inForm(segment.generation(), compresses));
                LoadReply reply = BackupCalls.read(sent, LoadReply.class);
                long stored = reply.stored();
                if (stored > segment.count() || (stored <= offset && ++rewinds > REWINDS_MAX)) {
                    throw CliFailure.refused(
                            "expected the nodes to store %d entries of %s, but they have %d; check 'walrus cluster health'"
                                    .formatted(segment.count(), part.describe(segment), stored));
                }
                progress.step(stored - offset);
                offset = stored;
                if (stored == segment.count()) {
                    part.update(segment.loadedAs(reply));
                }
            }
        }
    }

    private boolean compresses(Part part, SavedSegment segment) {
        if (!hasSafeguards) {
            return segment.isCompacted();
        }
        if (segment.wasCompressed().orElse(false)) {
            return true;
        }
        return part.isCompressed()
                && (segment.isCompacted()
                        || part.blocksOf(segment).stream()
                                .allMatch(block -> block.bytes() <= PACKED_BLOCK_BYTES_MAX));
    }

    /**
     * Returns the offsets that get a {@link LoadBoundary}. If any does, so does each block's end.
     */
    private NavigableSet<Long> boundariesOf(Part part, SavedSegment segment) {
        // A large segment whose size on the nodes is unknown may have had compressed batches.
        long bytes = part.blocksOf(segment).stream().mapToLong(BackupBlock::bytes).sum();
        boolean isPresumed = bytes >= PartitionCopy.MEASURED_BYTES_MIN && compresses(part, segment);
        return allowsBoundaries
                        && (segment.isCompacted() || segment.wasCompressed().orElse(isPresumed))
                ? segment.partStarts()
                : Collections.emptyNavigableSet();
    }

    /** A few of the largest entries at once would exceed what a client may have in flight. */
    private Reply send(BackupCommand load) {
        if (load.entryBytes() <= limit.bytesMax()) {
            return calls.call(load);
        }
        synchronized (largeLoads) {
            return calls.call(load);
        }
    }

    /** Reads the entries of one segment, and holds one block at a time. */
    private final class SegmentCursor {
        private final NavigableMap<Long, BackupBlock> byOffset;
        private final NavigableSet<Long> boundaries;
        private long loadedOffset = -1;
        private List<Buffer> loaded = List.of();

        SegmentCursor(NavigableMap<Long, BackupBlock> byOffset, NavigableSet<Long> boundaries) {
            this.boundaries = boundaries;
            this.byOffset = byOffset;
        }

        /**
         * Returns as many entries and holes of one block as fit into a request, and at least one.
         */
        List<Buffer> batchAt(long offset) throws IOException {
            Map.Entry<Long, BackupBlock> block =
                    Objects.requireNonNull(byOffset.floorEntry(offset));
            if (block.getKey() != loadedOffset) {
                loaded = store.read(block.getValue());
                loadedOffset = block.getKey();
            }
            var batch = new ArrayList<Buffer>();
            long end = loadedOffset;
            long bytes = 0;
            for (Buffer entry : loaded) {
                long start = end;
                end += DumpedHoles.spanOf(entry);
                if (end <= offset) {
                    continue;
                }
                boolean startsPart = !boundaries.subSet(start, end).isEmpty();
                bytes +=
                        Integer.BYTES + entry.length() + (startsPart ? LoadBoundary.WIRE_BYTES : 0);
                if (batch.size() >= LOADED_ENTRIES_MAX
                        || (!batch.isEmpty() && bytes > limit.batchBytesMax())) {
                    return batch;
                }
                // A replica may have stopped within a hole.
                boolean isCut = batch.isEmpty() && DumpedHoles.isHole(entry);
                if (startsPart) {
                    batch.add(LoadBoundary.create());
                }
                batch.add(isCut ? DumpedHoles.of(end - offset) : entry);
            }
            // The room for the header of a request also covers its first and last boundary.
            if (!boundaries.isEmpty()) {
                batch.add(LoadBoundary.create());
            }
            return batch;
        }
    }

    /**
     * Each step starts with the last segment of the one before, which that step may have left open.
     */
    private void stage(Part part) {
        List<SavedSegment> segments = part.segments();
        long baseOffset = part.baseOffset();
        for (int from = 0; from < segments.size(); ) {
            int count = countToStage(segments.subList(from, segments.size()));
            List<SavedSegment> some =
                    segments.subList(from, Math.min(segments.size(), from + count + 1));
            calls.call(
                    request(new RestoreStep.Stage(part.snapshot().withSegments(baseOffset, some))));
            baseOffset += some.stream().limit(count).mapToLong(SavedSegment::count).sum();
            from += count;
        }
    }

    private static int countToStage(List<SavedSegment> rest) {
        int count = 0;
        for (int parts = 0;
                count < Math.min(rest.size(), STAGED_SEGMENTS_MAX) && parts < STAGED_PARTS_MAX;
                count++) {
            parts += rest.get(count).parts();
        }
        return count;
    }

    private void restoreKafkaOffsets(
            BackupManifest snapshot, List<Part> selected, List<Part> renamed) throws IOException {
        var byOldId = new LinkedHashMap<Long, Part>();
        for (int at = 0; at < selected.size(); at++) {
            byOldId.put(selected.get(at).id(), renamed.get(at));
        }
        new KafkaOffsetsRestore(calls, limit, store, streams, byOldId).run(snapshot, hasSafeguards);
    }

    /** A repeated request is refused if the first one succeeded, so the cluster's state decides. */
    private void finish(List<Part> parts) {
        long lost =
                parts.stream()
                        .flatMap(part -> part.segments().stream())
                        .filter(segment -> segment.isLost() && segment.count() > 0)
                        .count();
        Reply reply =
                calls.ask(
                        request(new RestoreStep.Finish(parts.size(), Math.toIntExact(lost))),
                        Set.of(ErrorCode.BAD_REQUEST));
        if (reply instanceof Reply.Err err && !isPublished(parts)) {
            throw ServerConnection.refused(err);
        }
    }

    /** A restore that is no longer pending may also have been aborted. */
    private boolean isPublished(List<Part> parts) {
        long firstId = parts.stream().mapToLong(Part::id).min().orElse(Long.MAX_VALUE);
        ClusterCatalog catalog = calls.catalogAfter(firstId - 1);
        return parts.isEmpty() ? catalog.pendingRestore().isEmpty() : catalog.startsWith(firstId);
    }
}
