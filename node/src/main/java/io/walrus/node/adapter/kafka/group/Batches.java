package io.walrus.node.adapter.kafka.group;

import java.util.HashSet;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Helps with requests that name several groups, each of which succeeds or fails on its own. */
final class Batches {

    private static final int GROUPS_MAX = 50_000;

    private Batches() {}

    /** Drops repeated groups, so that a small request cannot ask for a huge reply. */
    static <T> List<T> distinct(List<T> items, Function<T, String> group) {
        if (items.size() > GROUPS_MAX) {
            throw new InvalidRequestException(
                    "expected at most %d groups in one request, got %d; send several requests"
                            .formatted(GROUPS_MAX, items.size()));
        }
        var seen = new HashSet<String>();
        return items.stream().filter(item -> seen.add(group.apply(item))).toList();
    }
}
