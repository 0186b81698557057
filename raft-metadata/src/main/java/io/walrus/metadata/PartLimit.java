package io.walrus.metadata;

import io.walrus.metadata.Compacted.Part;
import io.walrus.metadata.CompactionCommand.InUse;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;

/**
 * Limits the number of parts in a partition, by giving the entries of old parts to the next one.
 *
 * <p>The entries of both parts then get later places. A reader with an old place may repeat some of
 * them, but skips none. Parts in which a known reader is are therefore left alone.
 */
public final class PartLimit {

    static final int PARTS_MAX = 1_024;

    /** Far enough below the limit that places change rarely, and a slow reader still finishes. */
    private static final int PARTS_KEPT = 768;

    /** A read that was in flight when its reader reported may have passed some empty parts. */
    private static final int PARTS_AHEAD = 64;

    private PartLimit() {}

    /** Returns whether any parts would be joined if readers needed these places. */
    public static boolean wouldJoin(TopicMetadata topic, List<InUse> readers) {
        return !enforce(topic, readers).segments().equals(topic.segments());
    }

    /** Returns whether a place may name another entry than it did when it was given out. */
    public static boolean mayHaveChanged(TopicMetadata topic, CursorPosition place) {
        return topic.lastSegment().number() > PARTS_MAX
                && topic.partFrom(place.segment())
                        .filter(part -> part.segment().isCleaned())
                        .isPresent();
    }

    static TopicMetadata enforce(TopicMetadata topic, List<InUse> readers) {
        List<Integer> numbers =
                topic.segments().stream()
                        .flatMap(segment -> segment.parts().stream())
                        .map(Part::number)
                        .toList();
        if (numbers.size() <= PARTS_MAX) {
            return topic;
        }
        BitSet inUse = inUse(topic, readers, numbers);
        int excess = numbers.size() - PARTS_KEPT;
        int index = 0;
        var segments = new ArrayList<SegmentMetadata>();
        for (SegmentMetadata segment : topic.segments()) {
            List<Part> parts = segment.parts();
            var kept = new ArrayList<>(parts.subList(0, 1));
            for (int at = 1; at < parts.size(); at++) {
                long start = kept.get(kept.size() - 1).start();
                if (excess > 0
                        && inUse.get(index + at - 1, index + at + 1).isEmpty()
                        && segment.endOfPart(at) - start <= Compacted.PART_OFFSETS_MAX) {
                    kept.set(kept.size() - 1, new Part(parts.get(at).number(), start));
                    excess--;
                } else {
                    kept.add(parts.get(at));
                }
            }
            index += parts.size();
            segments.add(
                    segment.compacted()
                            .map(compacted -> segment.withCompacted(compacted.withParts(kept)))
                            .orElse(segment));
        }
        return topic.withCompactedSegments(segments);
    }

    /** Returns the indexes in {@code numbers} of the parts that readers need. */
    private static BitSet inUse(TopicMetadata topic, List<InUse> readers, List<Integer> numbers) {
        var inUse = new BitSet();
        var moving = new ArrayList<>(readers);
        moving.add(new InUse(topic.cursor().segment(), topic.cursor().segment()));
        for (InUse reader : moving) {
            int first = indexOf(numbers, reader.first());
            inUse.set(first, Math.max(first, indexOf(numbers, reader.last())) + 1 + PARTS_AHEAD);
        }
        topic.namedCursors().values().forEach(at -> inUse.set(indexOf(numbers, at.segment())));
        return inUse;
    }

    private static int indexOf(List<Integer> numbers, int number) {
        int found = Collections.binarySearch(numbers, number);
        return found >= 0 ? found : -found - 1;
    }
}
