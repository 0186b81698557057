package io.walrus.node.storage.directory;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.storage.StoredMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Tells an operator what a recovery keeps and what may be missing, before it is carried out. */
public final class RecoverySummary {
    private static final int LAST_CHANGES = 5;

    private final ClusterMetadata last;
    private final Map<Long, String> topicNames;
    private final List<String> lines = new ArrayList<>();

    private RecoverySummary(ClusterMetadata last) {
        this.last = last;
        this.topicNames =
                last.topics().values().stream()
                        .collect(Collectors.toMap(TopicMetadata::id, TopicMetadata::name));
    }

    /** Returns the summary as lines of text. */
    public static String of(ClusterRecovery recovery) {
        RecoverySummary summary = new RecoverySummary(recovery.stored().state());
        RecoveryPlan plan = recovery.plan();
        summary.kept(recovery.member().nodeId());
        summary.section(
                "Nodes that are removed. Make sure that they are stopped:",
                plan.removedNodes().stream()
                        .map(node -> "node " + node.id() + " at " + node.raftAddress())
                        .toList());
        summary.section(
                "Segments that this node does not hold. Their entries are lost:",
                summary.byTopic(plan.missing()));
        summary.section(
                "Segments that were open or sealing. They end at what this node holds, so their"
                        + " last acknowledged entries may be lost, and cursors and groups may"
                        + " deliver entries again:",
                summary.byTopic(plan.unsealed()));
        summary.transactions();
        plan.recovered().tiering().ifPresent(summary::objects);
        summary.level(plan.recovered().featureLevel());
        summary.metadata(recovery.stored());
        recovery.stored().doubt().ifPresent(summary::doubt);
        return String.join(System.lineSeparator(), summary.lines) + System.lineSeparator();
    }

    private void kept(int nodeId) {
        long groups = GroupTopic.allIn(last).count();
        int cursors =
                last.topics().values().stream()
                        .filter(t -> !t.isInternal())
                        .mapToInt(t -> t.namedCursors().size())
                        .sum();
        lines.add(
                "Node %d of cluster %s becomes a cluster of one."
                        .formatted(nodeId, last.clusterId()));
        lines.add(
                "It keeps %s, %s and %s."
                        .formatted(
                                count(
                                        last.topics().values().stream()
                                                .filter(topic -> !topic.isInternal())
                                                .count(),
                                        "topic"),
                                count(cursors, "named cursor"),
                                count(groups, "group")));
    }

    private void objects(Tiering tiering) {
        section(
                "Objects in %s, below %s:"
                        .formatted(tiering.location(), String.join(", ", tiering.formerOwners())),
                List.of(
                        "Uploaded segments stay readable, unless the former cluster has deleted them since.",
                        tiering.hasAdopted()
                                ? "The objects are adopted, and deleted when they expire, except those that the former cluster had left to another. This destroys the history of any other cluster that still reads them."
                                : "None of them is ever deleted, not even by retention. To allow that, add --adopt-objects, or run 'walrus store claim --adopt-objects' later.",
                        "Objects that this node has not heard of are neither read nor deleted."));
    }

    private void transactions() {
        if (last.topic(TopicKind.TRANSACTIONS_TOPIC).isPresent()) {
            section(
                    "Transactions. After the start, the node logs a warning for each recent one that is affected:",
                    List.of(
                            "A commit that this node knows of is completed with the changes that remain.",
                            "An open transaction that may have lost a change is aborted.",
                            "A commit is incomplete if one of its changes, or its decision, is among the lost entries."));
        }
    }

    /** Without a majority, the operator cannot upgrade first. */
    private void level(int recovered) {
        if (recovered > last.featureLevel()) {
            lines.add("");
            lines.add(
                    "To record these losses, the new cluster starts at feature level %d instead of %d, so it admits no node of an earlier release."
                            .formatted(recovered, last.featureLevel()));
        }
    }

    private void metadata(StoredMetadata stored) {
        List<String> changes =
                stored.sinceSnapshot().stream()
                        .filter(command -> !(command instanceof MetadataCommand.Barrier))
                        .map(this::describe)
                        .toList();
        section(
                ("The metadata ends at Raft entry %d. Changes that only the other nodes had are"
                                + " lost. The latest changes here may never have been committed,"
                                + " and are kept:")
                        .formatted(stored.lastIndex()),
                changes.subList(Math.max(0, changes.size() - LAST_CHANGES), changes.size()));
    }

    private void doubt(String found) {
        section(
                "This node's Raft log may lack changes that the node had acknowledged:",
                List.of(
                        found + ".",
                        "Those changes are lost too. If another node's directory has survived, consider recovering that one."));
    }

    private String describe(MetadataCommand command) {
        String words = command.getClass().getSimpleName().replaceAll("(?<=.)(?=[A-Z])", " ");
        return words.toLowerCase(Locale.ROOT)
                + command.about().map(topic -> ": " + nameOf(topic)).orElse("");
    }

    private void section(String heading, List<String> items) {
        lines.add("");
        lines.add(heading);
        (items.isEmpty() ? List.of("none") : items).forEach(item -> lines.add("  " + item));
    }

    private List<String> byTopic(List<SegmentId> segments) {
        Map<String, List<String>> byTopic = new TreeMap<>();
        for (SegmentId id : segments) {
            OptionalLong entries =
                    last.segment(id).map(SegmentMetadata::count).orElse(OptionalLong.empty());
            String size = entries.isPresent() ? " (entries: " + entries.getAsLong() + ")" : "";
            byTopic.computeIfAbsent(nameOf(id.topic()), name -> new ArrayList<>())
                    .add("segment " + id.number() + size);
        }
        return byTopic.entrySet().stream()
                .map(topic -> topic.getKey() + ": " + String.join(", ", topic.getValue()))
                .toList();
    }

    private String nameOf(String topic) {
        if (TopicKind.of(topic) == TopicKind.CURSORS) {
            return "the latest commits of named cursors in " + topic;
        }
        if (TopicKind.of(topic) == TopicKind.TRANSACTIONS) {
            return "the state of transactions in " + topic;
        }
        return GroupTopic.of(topic)
                .filter(group -> topicNames.containsKey(group.topicId()))
                .map(group -> "group " + group.group() + " of " + topicNames.get(group.topicId()))
                .orElse("topic " + topic);
    }

    private static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
