package io.walrus.cli.backup;

import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.output.EntryWriter;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds what a snapshot lacks of the previous one, for a reason other than retention or compaction.
 */
final class SnapshotChanges {

    private SnapshotChanges() {}

    /** Returns a description of each loss, such as "the topic orders". */
    static List<String> losses(BackupManifest before, BackupManifest after) {
        Map<Long, Part> earlier = before.partitionsById();
        Map<Long, Part> now = after.partitionsById();
        var losses = new ArrayList<String>();
        var deleted = new TreeMap<String, Long>();
        for (Part old : before.partitions()) {
            Optional<Part> same = Optional.ofNullable(now.get(old.id())).filter(old::isSameAs);
            if (old.isInternal()) {
                // The state of a group replaces its own entries all the time.
                old.group()
                        .filter(group -> same.isEmpty() && now.containsKey(group.partitionId()))
                        .ifPresent(
                                group ->
                                        Optional.ofNullable(earlier.get(group.partitionId()))
                                                .map(Part::name)
                                                .filter(name -> Partition.of(name).index() == 0)
                                                .map(
                                                        name ->
                                                                "the group "
                                                                        + group.name()
                                                                        + " of "
                                                                        + name)
                                                .ifPresent(losses::add));
            } else if (same.isPresent()) {
                addEntries(old, same.get(), losses);
            } else {
                deleted.merge(old.topic(), old.entries(), Long::sum);
            }
        }
        deleted.forEach(
                (topic, entries) ->
                        losses.add(
                                "%s of %s"
                                        .formatted(
                                                EntryWriter.counted(entries),
                                                after.topics().contains(topic)
                                                        ? "an earlier topic named " + topic
                                                        : "the topic "
                                                                + topic
                                                                + ", which no longer exists")));
        return losses;
    }

    private static void addEntries(Part old, Part now, List<String> losses) {
        var kept = new TreeMap<Integer, SavedSegment>();
        now.segments().forEach(segment -> kept.put(segment.number(), segment));
        long differing = 0;
        long end = old.baseOffset();
        for (SavedSegment segment : old.segments()) {
            end += segment.count();
            Map.Entry<Integer, SavedSegment> holder = kept.floorEntry(segment.number());
            if (holder != null && !isCompactionOf(holder.getValue(), segment)) {
                differing +=
                        BackupBlock.entriesIn(old.blocksOf(segment))
                                - BackupBlock.entriesIn(now.sharedBlocks(old, segment));
            } else if (!segment.isLost() && !segment.mayHaveLostKeys()) {
                // The cluster divides a merged segment to confine a loss.
                differing +=
                        kept
                                .subMap(segment.number(), segment.number() + segment.parts())
                                .values()
                                .stream()
                                .filter(SavedSegment::isLost)
                                .mapToLong(SavedSegment::entries)
                                .sum();
            }
        }
        if (differing > 0) {
            losses.add(
                    "up to %s of %s, which the cluster has lost or replaced"
                            .formatted(EntryWriter.counted(differing), old.name()));
        }
        long trimmed =
                Math.min(end, now.trimOffset()) - Math.max(old.baseOffset(), old.trimOffset());
        if (trimmed > 0) {
            losses.add(
                    "%s of %s, which a trim or purge has removed"
                            .formatted(EntryWriter.counted(trimmed), old.name()));
        }
    }

    private static boolean isCompactionOf(SavedSegment now, SavedSegment old) {
        return now.generation() > old.generation() && !now.isLost();
    }
}
