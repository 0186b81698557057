package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.DeadLetter;
import io.walrus.node.storage.StoredTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Reads pending entries. A redriven entry that its topic no longer has comes from its dead letter.
 * Any thread.
 */
final class PendingReader {

    private final StoredState store;
    private final PlaceReader originals;
    private final DeadLetters letters;

    PendingReader(StoredState store, EntrySource entries, DeadLetters letters) {
        this.store = store;
        this.originals = new PlaceReader(entries);
        this.letters = letters;
    }

    /** As {@link PlaceReader#read}; entries from letters come first. */
    CompletionStage<List<PlacedEntry>> read(long[] places, int bytesMax) {
        return originals.read(places, bytesMax).thenCompose(found -> withLetters(found, bytesMax));
    }

    private CompletionStage<List<PlacedEntry>> withLetters(List<PlacedEntry> found, int bytesMax) {
        var others = new ArrayList<PlacedEntry>();
        var wanted = new HashMap<StoredTopic, Map<Long, Long>>();
        for (PlacedEntry entry : found) {
            var letter = entry.payload() == null ? letterOf(entry).orElse(null) : null;
            if (letter == null) {
                others.add(entry);
            } else {
                wanted.computeIfAbsent(letter.topic(), topic -> new HashMap<>())
                        .put(letter.place(), entry.place());
            }
        }
        CompletionStage<Stream<PlacedEntry>> all =
                CompletableFuture.completedFuture(others.stream());
        for (StoredTopic topic : wanted.keySet()) {
            all = fromLetters(topic, wanted.get(topic), bytesMax).thenCombine(all, Stream::concat);
        }
        return all.thenApply(Stream::toList);
    }

    private Optional<RedrivenLetters.Location> letterOf(PlacedEntry entry) {
        return store.with(state -> state.letters().letterOf(entry.place()))
                .filter(at -> letters.find(at.topic().name()).equals(Optional.of(at.topic())));
    }

    private CompletionStage<Stream<PlacedEntry>> fromLetters(
            StoredTopic topic, Map<Long, Long> entryByLetter, int bytesMax) {
        return new PlaceReader(letters.of(topic))
                .read(entryByLetter.keySet().stream().mapToLong(place -> place).toArray(), bytesMax)
                .thenApply(found -> found.stream().map(letter -> entryOf(letter, entryByLetter)));
    }

    private static PlacedEntry entryOf(PlacedEntry letter, Map<Long, Long> entryByLetter) {
        Buffer payload =
                Optional.ofNullable(letter.payload())
                        .flatMap(DeadLetter::read)
                        .map(DeadLetter::payload)
                        .orElse(null);
        return new PlacedEntry(entryByLetter.get(letter.place()), payload);
    }
}
