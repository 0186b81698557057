package io.walrus.node.operation.group;

import io.walrus.node.storage.format.StoredTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How far a group has redriven each dead-letter topic, and where the letters of its pending entries
 * are. Not safe for threads.
 */
final class RedrivenLetters {

    /** A record with so many letters has 160 KB at most. */
    private static final int BATCH_MAX = 8_000;

    /**
     * Letters of one topic that were sent back. All places are packed.
     *
     * @param next where the next redrive starts in that topic
     * @param letters the place of an entry → the place of its letter
     */
    record Batch(StoredTopic topic, long next, Map<Long, Long> letters) {}

    /** Where a letter is. */
    record Location(StoredTopic topic, long place) {}

    /** By name, so that a topic replaces a deleted one of the same name. */
    private final Map<String, Batch> topics = new HashMap<>();

    void add(Batch batch) {
        Map<Long, Long> letters = of(batch.topic()).map(Batch::letters).orElseGet(HashMap::new);
        letters.putAll(batch.letters());
        topics.put(batch.topic().name(), new Batch(batch.topic(), batch.next(), letters));
    }

    /** Where the next redrive starts in that topic. */
    long next(StoredTopic topic) {
        return of(topic).map(Batch::next).orElse(PackedPlace.of(1, 0));
    }

    Optional<Location> letterOf(long entry) {
        return topics.values().stream()
                .filter(all -> all.letters().containsKey(entry))
                .map(all -> new Location(all.topic(), all.letters().get(entry)))
                .findAny();
    }

    void remove(long entry) {
        for (Batch all : topics.values()) {
            all.letters().remove(entry);
        }
    }

    /** How many pending entries have a letter. */
    int size() {
        return topics.values().stream().mapToInt(all -> all.letters().size()).sum();
    }

    /** Everything, in batches that each fit into a record. */
    List<Batch> batches() {
        var batches = new ArrayList<Batch>();
        for (Batch all : topics.values()) {
            var part = new HashMap<Long, Long>();
            for (Map.Entry<Long, Long> letter : all.letters().entrySet()) {
                if (part.size() == BATCH_MAX) {
                    batches.add(new Batch(all.topic(), all.next(), part));
                    part = new HashMap<>();
                }
                part.put(letter.getKey(), letter.getValue());
            }
            batches.add(new Batch(all.topic(), all.next(), part));
        }
        return batches;
    }

    private Optional<Batch> of(StoredTopic topic) {
        return Optional.ofNullable(topics.get(topic.name()))
                .filter(all -> all.topic().equals(topic));
    }
}
