package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.protocol.internal.TopicOption;
import io.walrus.report.Consequences;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Something that users of a topic could rely on before a change, and cannot afterwards. Previews
 * and the log both take their warnings from here.
 *
 * @param message names the topic, and says what can happen from now on
 */
public record EndedGuarantee(Kind kind, String message) {

    /** Clients see these names in lower case. */
    public enum Kind {
        RETAINED_ENTRIES,
        READ_ENTRIES,
        UNREAD_ENTRIES,
        KEY_HISTORY,
        LATEST_RECORDS,
        RECENT_HISTORY,
        TOMBSTONES,
        KEY_PARTITIONS,
        REPLICAS,
        AT_MOST_ONCE,
        DELIVERIES,
        DEAD_LETTERS;

        private EndedGuarantee ends(String message) {
            return new EndedGuarantee(this, message);
        }
    }

    private static final System.Logger LOG = System.getLogger(EndedGuarantee.class.getName());
    private static final int LOGGED_MAX = 20;

    /** A topic on one side of a change. */
    private record Side(TopicMetadata topic, RetentionRule rule, int replicas) {

        static Side of(ClusterMetadata view, String name) {
            TopicMetadata topic = view.topic(name).orElseThrow();
            return new Side(topic, view.retentionOf(topic), view.replicasOf(topic));
        }

        boolean compacts() {
            return TopicSettings.isCompactionEnabled(topic.settings());
        }

        boolean removesWhatIsRead() {
            return RetentionPlan.removesWhatIsRead(topic, rule);
        }

        long lagMillis() {
            return TopicOption.COMPACTION_LAG_MILLIS_MIN.numberIn(topic.settings());
        }

        long tombstoneMillis() {
            return TopicSettings.tombstoneMillis(topic.settings());
        }
    }

    public Consequences.Ended report() {
        return new Consequences.Ended(kind.name().toLowerCase(Locale.ROOT), message);
    }

    /** Compares the settings of a topic that exists in both states of the metadata. Pure. */
    public static List<EndedGuarantee> between(
            ClusterMetadata before, ClusterMetadata after, String topic) {
        Side old = Side.of(before, topic);
        Side next = Side.of(after, topic);
        var ended = new ArrayList<>(ofRetention(topic, old, next));
        ended.addAll(ofCompaction(topic, old, next));
        if (next.replicas() < old.replicas()) {
            ended.add(ofReplicas(topic, old.replicas(), next.replicas()));
        }
        ReadRule reads = next.topic().reads();
        if (reads != old.topic().reads()
                && (reads == ReadRule.AT_LEAST_ONCE
                        || old.topic().reads() == ReadRule.AT_MOST_ONCE)) {
            ended.add(
                    Kind.AT_MOST_ONCE.ends(
                            "the shared cursor of %s may deliver an entry twice after a node fails"
                                    .formatted(topic)));
        }
        return ended;
    }

    private static List<EndedGuarantee> ofRetention(String topic, Side old, Side next) {
        var ended = new ArrayList<EndedGuarantee>();
        String limits = stricterLimits(old.rule(), next.rule());
        if (!limits.isEmpty()) {
            ended.add(
                    Kind.RETAINED_ENTRIES.ends(
                            "%s will permanently remove entries %s".formatted(topic, limits)));
        }
        if (next.compacts() && next.rule().isLimited() && (!limits.isEmpty() || !old.compacts())) {
            ended.add(
                    Kind.LATEST_RECORDS.ends(
                            "the retention limits of %s also remove the latest record of a key, in spite of compaction"
                                    .formatted(topic)));
        }
        if (next.removesWhatIsRead() && !old.removesWhatIsRead()) {
            ended.add(
                    Kind.READ_ENTRIES.ends(
                            "%s will permanently remove entries once all its cursors and groups have passed them"
                                    .formatted(topic)));
        }
        if (old.rule().unread()
                && !next.rule().unread()
                && (next.rule().isLimited() || next.compacts())) {
            ended.add(
                    Kind.UNREAD_ENTRIES.ends(
                            "unread entries of %s will no longer be protected from removal"
                                    .formatted(topic)));
        }
        return ended;
    }

    private static String stricterLimits(RetentionRule old, RetentionRule next) {
        var limits = new StringJoiner(" or ");
        if (isStricter(old.ageMillis(), next.ageMillis())) {
            limits.add("older than " + time(next.ageMillis()));
        }
        if (isStricter(old.bytes(), next.bytes())) {
            limits.add(
                    "beyond the newest %s of a partition".formatted(ByteSize.text(next.bytes())));
        }
        if (isStricter(old.entries(), next.entries())) {
            limits.add("beyond the newest %,d of a partition".formatted(next.entries()));
        }
        return limits.toString();
    }

    private static List<EndedGuarantee> ofCompaction(String topic, Side old, Side next) {
        if (!next.compacts()) {
            return List.of();
        }
        if (!old.compacts()) {
            return List.of(
                    Kind.KEY_HISTORY.ends(
                            "compaction permanently removes all but the latest record of each key from "
                                    + topic));
        }
        var ended = new ArrayList<EndedGuarantee>();
        if (next.lagMillis() < old.lagMillis()) {
            ended.add(
                    Kind.RECENT_HISTORY.ends(
                            "compaction can remove a replaced record from %s at an age of %s instead of %s"
                                    .formatted(
                                            topic, time(next.lagMillis()), time(old.lagMillis()))));
        }
        if (next.tombstoneMillis() < old.tombstoneMillis()) {
            ended.add(
                    Kind.TOMBSTONES.ends(
                            "%s will remove tombstones after %s instead of %s, so a reader that is further behind can miss the deletion of a key"
                                    .formatted(
                                            topic,
                                            time(next.tombstoneMillis()),
                                            time(old.tombstoneMillis()))));
        }
        return Collections.unmodifiableList(ended);
    }

    private static EndedGuarantee ofReplicas(String topic, int old, int next) {
        return Kind.REPLICAS.ends(
                next == 1
                        ? "%s will have 1 replica instead of %d, so losing one disk will lose entries"
                                .formatted(topic, old)
                        : "%s will have %d replicas instead of %d, so it will tolerate fewer failures"
                                .formatted(topic, next, old));
    }

    /** Returns what ends when a topic grows to this many partitions. */
    public static List<EndedGuarantee> ofPartitions(TopicMetadata topic, int count) {
        if (count <= topic.partitions() || topic.isInternal()) {
            return List.of();
        }
        String moved =
                "many keys of %s will move to another partition, so a key's new entries may be read before its older ones"
                        .formatted(topic.name());
        return List.of(
                Kind.KEY_PARTITIONS.ends(
                        TopicSettings.isCompactionEnabled(topic.settings())
                                ? moved
                                        + ", and neither a new record nor a tombstone will replace the record in its old partition"
                                : moved));
    }

    /** Returns what ends when a partition is trimmed to a topic offset. */
    public static List<EndedGuarantee> ofTrim(
            ClusterMetadata view, TopicMetadata partition, long offset) {
        if (offset <= partition.startOffset()) {
            return List.of();
        }
        var ended = new ArrayList<EndedGuarantee>();
        String topic = partition.topicName();
        String name = partition.partitions() > 1 ? topic + "@" + partition.partition() : topic;
        ended.add(
                Kind.RETAINED_ENTRIES.ends(
                        "the entries of %s before offset %d will be removed permanently"
                                .formatted(name, offset)));
        if (view.retentionOf(partition).unread()) {
            ended.add(
                    Kind.UNREAD_ENTRIES.ends(
                            "--keep-unread does not protect the entries of %s from a trim"
                                    .formatted(topic)));
        }
        if (TopicSettings.isCompactionEnabled(partition.settings())) {
            ended.add(
                    Kind.LATEST_RECORDS.ends(
                            "%s is compacted, and loses every key whose latest record is trimmed"
                                    .formatted(topic)));
        }
        return Collections.unmodifiableList(ended);
    }

    /** Returns what ends when a group is moved past this many entries. */
    public static List<EndedGuarantee> ofMove(String partition, String group, long skipped) {
        return skipped == 0
                ? List.of()
                : List.of(
                        Kind.DELIVERIES.ends(
                                "group %s will skip its unfinished entries of %s before the new position"
                                        .formatted(group, partition)));
    }

    /** Returns what ends when a group with this delivery limit and dead-letter topic is changed. */
    public static List<EndedGuarantee> ofGroup(
            String topic,
            String name,
            int deliveriesMax,
            int nextDeliveriesMax,
            String deadLetters,
            String nextDeadLetters) {
        var ended = new ArrayList<EndedGuarantee>();
        String group = "group %s of %s".formatted(name, TopicName.topicOf(topic));
        if (isStricter(deliveriesMax, nextDeliveriesMax)) {
            ended.add(
                    Kind.DELIVERIES.ends(
                            "%s will lower its delivery limit to %d, so unfinished entries that have reached it will become dead letters"
                                    .formatted(group, nextDeliveriesMax)));
        }
        if (!deadLetters.equals(nextDeadLetters)) {
            ended.add(
                    Kind.DEAD_LETTERS.ends(
                            "%s will no longer redrive the dead letters in %s"
                                    .formatted(group, deadLetters)));
        }
        return ended;
    }

    static List<EndedGuarantee> ofDeletion(TopicMetadata topic) {
        return topic.isInternal()
                ? List.of()
                : List.of(
                        Kind.RETAINED_ENTRIES.ends(
                                "%s will be deleted with all its entries".formatted(topic.name())));
    }

    /**
     * Returns the first guarantees that these commands end in a topic, or in all if they name none.
     */
    static List<EndedGuarantee> of(ClusterMetadata before, List<MetadataCommand> commands) {
        ClusterMetadata after = SettingsChange.resultOf(before, commands);
        String name = commands.get(0).about().orElse("");
        Stream<TopicMetadata> topics =
                name.isEmpty() ? before.topics().values().stream() : before.topic(name).stream();
        return topics.filter(topic -> topic.partition() == 0 && !topic.isInternal())
                .flatMap(topic -> between(before, after, topic.name()).stream())
                .limit(LOGGED_MAX + 1)
                .toList();
    }

    /**
     * A plain trim or deletion is routine for clients such as Kafka Streams, and so is no warning.
     */
    public static void logRemoval(List<EndedGuarantee> ended) {
        boolean isPlain = ended.stream().allMatch(one -> one.kind() == Kind.RETAINED_ENTRIES);
        log(isPlain ? System.Logger.Level.INFO : System.Logger.Level.WARNING, ended);
    }

    static void log(System.Logger.Level level, List<EndedGuarantee> ended) {
        if (!ended.isEmpty()) {
            LOG.log(
                    level,
                    "A client has requested a change: {0}{1}",
                    ended.stream()
                            .limit(LOGGED_MAX)
                            .map(EndedGuarantee::message)
                            .collect(Collectors.joining("; ")),
                    ended.size() > LOGGED_MAX ? "; and more topics are affected" : "");
        }
    }

    /** A limit of 0 means none. */
    private static boolean isStricter(long old, long next) {
        return next > 0 && (old == 0 || next < old);
    }

    private static String time(long millis) {
        return millis == Long.MAX_VALUE
                ? "an unlimited time"
                : TimeSpan.text(Duration.ofMillis(millis));
    }
}
