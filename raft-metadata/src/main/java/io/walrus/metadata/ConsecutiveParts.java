package io.walrus.metadata;

import io.walrus.metadata.Compacted.Part;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;

/** The parts of a merged segment, in four bytes each instead of an object. Immutable. */
final class ConsecutiveParts extends AbstractList<Part> implements RandomAccess {
    private final int firstNumber;
    private final int[] starts;

    private ConsecutiveParts(List<Part> parts) {
        this.firstNumber = parts.isEmpty() ? 0 : parts.get(0).number();
        this.starts = new int[parts.size()];
        for (int at = 0; at < starts.length; at++) {
            Part part = parts.get(at);
            starts[at] = (int) part.start();
            if (part.number() != firstNumber + at || part.start() != starts[at]) {
                throw new IllegalArgumentException(
                        "expected part %d of a merged segment at an offset below 2^31, got %s"
                                .formatted(firstNumber + at, part));
            }
        }
    }

    static List<Part> copyOf(List<Part> parts) {
        return parts instanceof ConsecutiveParts ? parts : new ConsecutiveParts(parts);
    }

    @Override
    public Part get(int index) {
        return new Part(firstNumber + index, starts[index]);
    }

    @Override
    public int size() {
        return starts.length;
    }
}
