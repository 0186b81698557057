package io.walrus.report;

import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backlog and the settings of a work-queue group, which is the reply to {@code GROUP}.
 *
 * @param topic the name of the topic, or of the partition if the topic has several
 * @param waiting entries that no worker has: new ones, and those that were given back
 * @param blocked of these, known ones that come after others of their key
 * @param delayed of the waiting entries, known ones whose not-before time is in the future
 * @param taken entries that workers have
 * @param overdue entries whose worker's time is up
 * @param redelivered entries not done that were delivered more than once
 * @param deadLetters entries that became dead letters and were neither sent back nor acknowledged
 * @param missed entries that were removed by retention, or lost, before a worker finished them
 * @param oldestMillis the age of the oldest entry that is neither done nor delayed; 0 if there is
 *     none
 * @param segment with {@code offset} the place of the first entry that is not done
 * @param byKey whether an entry comes after those before it with the same key
 * @param groupId changes when the group is deleted and created again, as {@code topicId} does for
 *     the topic
 * @param lastTakeMillis how long ago a worker asked for entries; null if none has asked this
 *     coordinator
 * @param lastAckMillis how long ago a worker acknowledged entries; null if none has
 * @param startSegment with {@code startOffset}, the place that was requested when the group was
 *     created; null if it is unknown
 * @param nextSegment the segment of the first entry that was never delivered; null if it is unknown
 * @param partitions the number of partitions that the report adds up; 0 for a single one
 * @param lastDeliveries entries that have failed together with others, and are now in flight for
 *     the last time. Other such entries wait for them, in all partitions.
 */
@SuppressWarnings("exports")
public record GroupReport(
        String topic,
        String group,
        long waiting,
        long blocked,
        long delayed,
        long taken,
        long overdue,
        long redelivered,
        long deadLetters,
        long missed,
        long oldestMillis,
        int segment,
        long offset,
        int maxDeliveries,
        String deadLetterTopic,
        boolean byKey,
        long topicId,
        long groupId,
        @OmitEmpty @Nullable Long lastTakeMillis,
        @OmitEmpty @Nullable Long lastAckMillis,
        @OmitEmpty @Nullable Integer startSegment,
        @OmitEmpty @Nullable Long startOffset,
        @OmitEmpty @Nullable Integer nextSegment,
        @OmitEmpty int partitions,
        @OmitEmpty int lastDeliveries) {

    /** Creates a report without last deliveries. */
    public GroupReport(
            String topic,
            String group,
            long waiting,
            long blocked,
            long delayed,
            long taken,
            long overdue,
            long redelivered,
            long deadLetters,
            long missed,
            long oldestMillis,
            int segment,
            long offset,
            int maxDeliveries,
            String deadLetterTopic,
            boolean byKey,
            long topicId,
            long groupId,
            @Nullable Long lastTakeMillis,
            @Nullable Long lastAckMillis,
            @Nullable Integer startSegment,
            @Nullable Long startOffset,
            @Nullable Integer nextSegment,
            int partitions) {
        this(
                topic,
                group,
                waiting,
                blocked,
                delayed,
                taken,
                overdue,
                redelivered,
                deadLetters,
                missed,
                oldestMillis,
                segment,
                offset,
                maxDeliveries,
                deadLetterTopic,
                byKey,
                topicId,
                groupId,
                lastTakeMillis,
                lastAckMillis,
                startSegment,
                startOffset,
                nextSegment,
                partitions,
                0);
    }

    /**
     * Adds up the partitions of a topic, at least one. The total has the ids of the first, and no
     * place.
     */
    public static GroupReport total(String topic, List<GroupReport> partitions) {
        GroupReport first = partitions.get(0);
        return new GroupReport(
                topic,
                first.group,
                sum(partitions, GroupReport::waiting),
                sum(partitions, GroupReport::blocked),
                sum(partitions, GroupReport::delayed),
                sum(partitions, GroupReport::taken),
                sum(partitions, GroupReport::overdue),
                sum(partitions, GroupReport::redelivered),
                sum(partitions, GroupReport::deadLetters),
                sum(partitions, GroupReport::missed),
                partitions.stream().mapToLong(GroupReport::oldestMillis).max().orElse(0),
                0,
                0,
                first.maxDeliveries,
                first.deadLetterTopic,
                first.byKey,
                first.topicId,
                first.groupId,
                shortest(partitions.stream().map(GroupReport::lastTakeMillis)),
                shortest(partitions.stream().map(GroupReport::lastAckMillis)),
                null,
                null,
                null,
                partitions.size(),
                (int) sum(partitions, GroupReport::lastDeliveries));
    }

    private static long sum(List<GroupReport> reports, ToLongFunction<GroupReport> count) {
        return reports.stream().mapToLong(count).sum();
    }

    private static @Nullable Long shortest(Stream<Long> millis) {
        return millis.filter(Objects::nonNull).min(Long::compare).orElse(null);
    }
}
