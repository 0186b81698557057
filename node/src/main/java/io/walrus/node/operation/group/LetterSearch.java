package io.walrus.node.operation.group;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.PartLimit;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.PlaceReader.Found;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Finds dead letters by the entries that they describe, in a topic whose places compaction may have
 * renumbered. A letter is then further on in the part to which its old place leads; see {@link
 * PartLimit}.
 */
final class LetterSearch {
    private final GroupOfTopic group;
    private final EntrySource source;
    private final Supplier<Optional<TopicMetadata>> topic;
    private final int bytesMax;
    private final Map<Long, Long> letterByEntry = new HashMap<>();

    LetterSearch(
            GroupOfTopic group,
            EntrySource source,
            Supplier<Optional<TopicMetadata>> topic,
            int bytesMax) {
        this.group = group;
        this.source = source;
        this.topic = topic;
        this.bytesMax = bytesMax;
    }

    /**
     * As {@link PlaceReader#read}. The result has the places that the caller knows. Call it once.
     */
    CompletionStage<Found> find(Map<Long, Long> entryByLetter) {
        List<Long> places = List.copyOf(entryByLetter.keySet());
        if (places.stream().noneMatch(this::mayHaveChanged)) {
            return PlaceReader.read(source, places, bytesMax);
        }
        entryByLetter.forEach((letter, entry) -> letterByEntry.put(entry, letter));
        return searchFrom(PackedPlace.position(Collections.min(places)))
                .exceptionally(failure -> new Found(List.of(), List.of(), places));
    }

    private boolean mayHaveChanged(long place) {
        return topic.get()
                .filter(now -> PartLimit.mayHaveChanged(now, PackedPlace.position(place)))
                .isPresent();
    }

    private CompletionStage<Found> searchFrom(CursorPosition from) {
        return source.read(from, EntrySource.ENTRIES_MAX, EntrySource.BYTES_MAX)
                .thenCompose(batch -> examine(from, batch));
    }

    private CompletionStage<Found> examine(CursorPosition from, ReadBatch batch) {
        List<PlacedEntry> wanted = wantedIn(batch);
        if (!wanted.isEmpty()) {
            return CompletableFuture.completedStage(new Found(wanted, List.of(), List.of()));
        }
        boolean isAtEnd = batch.next().equals(from);
        List<Long> gone =
                letterByEntry.values().stream()
                        .filter(place -> isAtEnd || hasPassed(place, batch.next()))
                        .toList();
        return gone.isEmpty()
                ? searchFrom(batch.next())
                : CompletableFuture.completedStage(new Found(List.of(), gone, List.of()));
    }

    private boolean hasPassed(long place, CursorPosition next) {
        return topic.get()
                .flatMap(now -> now.partFrom(PackedPlace.segment(place)))
                .filter(part -> part.number() < next.segment())
                .isPresent();
    }

    private List<PlacedEntry> wantedIn(ReadBatch batch) {
        var wanted = new ArrayList<PlacedEntry>();
        long bytes = 0;
        for (var stored : batch.entries()) {
            Optional<Long> place =
                    Redrive.letterIn(StoredRecord.decode(stored).record(), group)
                            .map(Redrive::placeOf)
                            .map(letterByEntry::remove);
            if (place.isPresent()) {
                var letter = new PlacedEntry(place.get(), stored);
                bytes += letter.bytes();
                if (bytes > bytesMax && !wanted.isEmpty()) {
                    break;
                }
                wanted.add(letter);
            }
        }
        return wanted;
    }
}
