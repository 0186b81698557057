package io.walrus.node.operation.group;

import io.walrus.client.DeadLetter;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.PartLimit;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.PlaceReader.Found;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Reads pending entries. A redriven entry that its topic no longer has comes from its dead letter.
 * Any thread.
 */
final class PendingReader {

    private final StoredState store;
    private final EntrySource originals;
    private final DeadLetters letters;
    private final GroupOfTopic group;
    private final Supplier<ClusterMetadata> view;

    PendingReader(
            StoredState store,
            EntrySource originals,
            DeadLetters letters,
            GroupOfTopic group,
            Supplier<ClusterMetadata> view) {
        this.store = store;
        this.originals = originals;
        this.letters = letters;
        this.group = group;
        this.view = view;
    }

    /** As {@link PlaceReader#read}; entries from letters come first. */
    CompletionStage<Found> read(List<Long> places, int bytesMax) {
        return places.isEmpty()
                ? CompletableFuture.completedFuture(Found.NOTHING)
                : PlaceReader.read(originals, places, bytesMax)
                        .thenCompose(found -> withLetters(withoutRenumbered(found), bytesMax));
    }

    /**
     * A dead letter does not protect its place, which compaction may have given to another entry.
     */
    private Found withoutRenumbered(Found found) {
        TopicMetadata topic =
                group.topic()
                        .knownIn(view.get())
                        .filter(TopicMetadata::mayBeCompacted)
                        .orElse(null);
        if (topic == null) {
            return found;
        }
        var certain =
                new Found(new ArrayList<>(), new ArrayList<>(found.gone()), found.unreadable());
        for (PlacedEntry entry : found.entries()) {
            if (PartLimit.mayHaveChanged(topic, PackedPlace.position(entry.place()))
                    && letterOf(entry.place()).isPresent()) {
                certain.gone().add(entry.place());
            } else {
                certain.entries().add(entry);
            }
        }
        return certain;
    }

    /** Reads from one dead-letter topic. Entries with a letter elsewhere wait for the next pass. */
    private CompletionStage<Found> withLetters(Found found, int bytesMax) {
        var gone = new ArrayList<Long>();
        var wanted = new LinkedHashMap<StoredTopic, Map<Long, Long>>();
        for (long place : found.gone()) {
            letterOf(place)
                    .ifPresentOrElse(
                            letter ->
                                    wanted.computeIfAbsent(
                                                    letter.topic(), topic -> new LinkedHashMap<>())
                                            .put(letter.place(), place),
                            () -> gone.add(place));
        }
        if (wanted.isEmpty()) {
            return CompletableFuture.completedFuture(found);
        }
        var others = new Found(found.entries(), gone, found.unreadable());
        var first = wanted.entrySet().iterator().next();
        StoredTopic topic = first.getKey();
        return new LetterSearch(group, letters.of(topic), () -> topic.knownIn(view.get()), bytesMax)
                .find(first.getValue())
                .thenApply(read -> merge(read, first.getValue(), others, bytesMax));
    }

    private Optional<RedrivenLetters.Location> letterOf(long place) {
        return store.with(state -> state.letters().letterOf(place))
                .filter(at -> letters.find(at.topic().name()).equals(Optional.of(at.topic())));
    }

    private static Found merge(
            Found letters, Map<Long, Long> entryByLetter, Found others, int bytesMax) {
        var all =
                new Found(
                        new ArrayList<>(),
                        new ArrayList<>(others.gone()),
                        new ArrayList<>(others.unreadable()));
        letters.gone().stream().map(entryByLetter::get).forEach(all.gone()::add);
        letters.unreadable().stream().map(entryByLetter::get).forEach(all.unreadable()::add);
        for (PlacedEntry letter : letters.entries()) {
            long place = entryByLetter.get(letter.place());
            StoredRecord stored = StoredRecord.decode(letter.stored());
            DeadLetter.originalOf(stored.record())
                    .map(
                            original ->
                                    new StoredRecord(
                                            stored.appendedMillis(),
                                            DeadLetter.topicOffsetOf(stored.record()),
                                            original))
                    .ifPresentOrElse(
                            restored ->
                                    all.entries().add(new PlacedEntry(place, restored.encode())),
                            () -> all.gone().add(place));
        }
        long bytes = all.bytes();
        for (PlacedEntry entry : others.entries()) {
            bytes += entry.bytes();
            if (bytes <= bytesMax || all.entries().isEmpty()) {
                all.entries().add(entry);
            }
        }
        return all;
    }
}
