package io.walrus.node.segment.replica;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.text.JsonText;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What the replicas of a segment have, whose leader is gone, and what follows from it. Pure.
 *
 * <p>A <i>witness</i> is a replica that is sure of where its log ends, and whose entries can all be
 * read from the replicas that have answered. Any other may have confirmed more than can be found,
 * so its length is only a lower bound. An acknowledged entry is on the leader and on a quorum, so
 * the leader or enough other witnesses rule out a longer log. The same holds for the shared cursor.
 * Without such witnesses, every remaining replica must answer, and the segment ends at the first
 * entry that none of them can read.
 *
 * <p>A replica that is sealed already was so by another recovery, or by the leader after its last
 * ack: its count is right too, and it takes no more. Several recoveries may have sealed replicas at
 * different counts, and the least is one that all of them have.
 */
public record SegmentRecovery(long count, Replica source, CursorPosition cursor) {

    /**
     * What one replica has, on disk; it takes nothing more from the leader.
     *
     * @param damage the offsets that it knows to be unreadable; absent if its copy is whole, which
     *     requires a sure end
     * @param isEndSure whether it has never confirmed more entries than it reports
     * @param isCursorSure whether it has never confirmed a later cursor than it reports
     */
    public record Answer(
            Replica replica,
            long count,
            boolean isSealed,
            CursorPosition cursor,
            Optional<List<Long>> damage,
            boolean isEndSure,
            boolean isCursorSure) {

        /** Earlier releases know only damage, and distrust an unsure replica that reports it. */
        public Answer {
            damage = isEndSure ? damage : Optional.of(damage.orElse(List.of()));
        }

        boolean isHealthy() {
            return damage.isEmpty();
        }

        /** The end of the entries that it can read from that offset on. */
        long readableEnd(long from) {
            return damage.orElse(List.of()).stream()
                    .filter(offset -> offset >= from)
                    .reduce(count, Math::min);
        }

        /** Returns the reply to FENCE, which {@link #of} reads on another node. */
        public JsonObject toJson() {
            JsonObject json =
                    new JsonObject()
                            .put("count", count)
                            .put("isSealed", isSealed)
                            .put("cursorSegment", cursor.segment())
                            .put("cursorOffset", cursor.offset());
            damage.ifPresent(
                    offsets ->
                            json.put("damaged", new JsonArray(offsets))
                                    .put("isEndSure", isEndSure));
            if (!isCursorSure) {
                json.put("isCursorDamaged", true);
            }
            return json;
        }

        static Answer of(Replica replica, String json) {
            var told = JsonText.parseObject(json);
            return new Answer(
                    replica,
                    told.getLong("count"),
                    told.getBoolean("isSealed"),
                    new CursorPosition(
                            told.getInteger("cursorSegment"), told.getLong("cursorOffset")),
                    Optional.ofNullable(told.getJsonArray("damaged"))
                            .map(
                                    offsets ->
                                            offsets.stream()
                                                    .map(offset -> ((Number) offset).longValue())
                                                    .toList()),
                    told.getBoolean("isEndSure", !told.containsKey("damaged")),
                    !told.getBoolean("isCursorDamaged", false));
        }
    }

    /**
     * Whether the answers include every acknowledged entry and cursor position, or all that can
     * still be found.
     *
     * @param holders the replicas that are still members
     */
    static boolean isSufficient(
            SegmentMetadata segment, Collection<Integer> holders, Collection<Answer> answers) {
        if (!answers.isEmpty() && nodesOf(answers).containsAll(holders)) {
            return true;
        }
        // Even beside the leader, enough must answer to meet the replicas of an earlier seal.
        return answers.size() >= segment.answersNeeded()
                && hasAllEntries(segment, answers)
                && segment.isWholeAt(
                        nodesOf(answers.stream().filter(Answer::isCursorSure).toList()));
    }

    /** Whether the answers rule out an acknowledged entry that they cannot supply. */
    static boolean hasAllEntries(SegmentMetadata segment, Collection<Answer> answers) {
        return segment.isWholeAt(nodesOf(witnesses(answers)));
    }

    /** The nodes that may have confirmed entries or cursor positions that the answers lack. */
    static List<Integer> unsureAmong(Collection<Answer> answers) {
        List<Answer> witnesses = witnesses(answers);
        return nodesOf(
                answers.stream()
                        .filter(one -> !witnesses.contains(one) || !one.isCursorSure())
                        .toList());
    }

    private static List<Answer> witnesses(Collection<Answer> answers) {
        long readable = firstUnreadable(answers);
        return answers.stream()
                .filter(answer -> answer.isEndSure() && answer.count() <= readable)
                .toList();
    }

    static List<Integer> nodesOf(Collection<Answer> answers) {
        return answers.stream().map(answer -> answer.replica().node()).sorted().toList();
    }

    /**
     * @param answers for which {@link #isSufficient} is true
     * @param answersNeeded how many healthy replicas together have every acknowledged entry
     */
    static SegmentRecovery from(Collection<Answer> answers, int answersNeeded) {
        List<Answer> healthy = answers.stream().filter(Answer::isHealthy).toList();
        Collection<Answer> sources = healthy.size() >= answersNeeded ? healthy : answers;
        Answer longest =
                sources.stream()
                        .max(Comparator.comparingLong(answer -> answer.readableEnd(0)))
                        .orElseThrow();
        long count =
                healthy.stream()
                        .filter(Answer::isSealed)
                        .mapToLong(Answer::count)
                        .min()
                        .orElseGet(() -> firstUnreadable(sources));
        CursorPosition cursor =
                answers.stream()
                        .map(Answer::cursor)
                        .max(Comparator.naturalOrder())
                        .orElse(CursorPosition.START);
        return new SegmentRecovery(count, longest.replica(), cursor);
    }

    private static long firstUnreadable(Collection<Answer> answers) {
        long end = 0;
        long before = -1;
        while (end > before) {
            before = end;
            for (Answer answer : answers) {
                end = Math.max(end, answer.readableEnd(end));
            }
        }
        return end;
    }
}
