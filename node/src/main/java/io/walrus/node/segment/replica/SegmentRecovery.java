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
 * <p>An entry that was acknowledged is on a quorum, so each sufficient group of answers has one
 * that counts it. A replica that is sealed already was so by another recovery, or by the leader
 * after its last ack: its count is right too, and it takes no more. Several recoveries may have
 * sealed replicas at different counts, and the least is one that all of them have.
 *
 * <p>A damaged replica may lack entries that it once confirmed, so it does not count towards a
 * sufficient group. If no such group is left, the segment ends at the first entry that no replica
 * can read.
 */
public record SegmentRecovery(long count, Replica source, CursorPosition cursor) {

    /**
     * What one replica has, on disk; it takes nothing more from the leader.
     *
     * @param damage the offsets that it knows to be unreadable; absent if its copy is not damaged
     * @param isCursorDamaged whether it may have confirmed a later cursor than it reports
     */
    public record Answer(
            Replica replica,
            long count,
            boolean isSealed,
            CursorPosition cursor,
            Optional<List<Long>> damage,
            boolean isCursorDamaged) {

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
            damage.ifPresent(offsets -> json.put("damaged", new JsonArray(offsets)));
            if (isCursorDamaged) {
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
                    told.getBoolean("isCursorDamaged", false));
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
        if (answers.size() < Math.min(segment.answersNeeded(), holders.size())) {
            return false;
        }
        return witnesses(answers).size() >= segment.answersNeeded()
                || !answers.isEmpty()
                        && answers.stream()
                                .map(answer -> answer.replica().node())
                                .toList()
                                .containsAll(holders);
    }

    /** The answers that can vouch for both the entries and the cursor. */
    static List<Answer> witnesses(Collection<Answer> answers) {
        return healthy(answers).stream().filter(answer -> !answer.isCursorDamaged()).toList();
    }

    static List<Answer> healthy(Collection<Answer> answers) {
        return answers.stream().filter(Answer::isHealthy).toList();
    }

    /**
     * @param answers for which {@link #isSufficient} is true
     * @param answersNeeded how many healthy replicas together have every acknowledged entry
     */
    static SegmentRecovery from(Collection<Answer> answers, int answersNeeded) {
        List<Answer> healthy = healthy(answers);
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
