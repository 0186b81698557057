package io.walrus.node.storage.read;

import static java.util.stream.Collectors.toMap;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.packed.ObjectTail;
import io.walrus.node.storage.packed.ObjectTransactions;
import io.walrus.node.storage.remote.Manifest;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Makes a partition that is to be attached end between transactions. A transaction whose marker was
 * not uploaded may have further records that were not uploaded either, so it counts as aborted,
 * like one that is open during a backup.
 *
 * <p>Ending the partition earlier would not work, because overlapping transactions can cross every
 * segment boundary. The objects themselves show where transactions end, so a catalog needs no help
 * from its writer. An object that does not show that may contain a part of a transaction.
 */
public final class UnfinishedTransactions {
    /**
     * How far back a transaction is looked for. Its coordinator may be late to enforce the timeout.
     */
    private static final long SEARCHED_MILLIS = 2L * TransactionalProducer.TIMEOUT_MILLIS_MAX;

    /**
     * This many objects are searched whatever their age, in case of a long outage or a wrong clock.
     */
    private static final int SEARCHED_OBJECTS_MIN = 64;

    /**
     * The catalog to attach, and how many transactions and records it leaves out.
     *
     * @param mayBeTorn whether it may still have a part of a transaction
     * @param featureLevel the level from which every node hides its aborted records
     */
    public record Result(
            PartitionCatalog catalog,
            int transactions,
            long records,
            boolean mayBeTorn,
            int featureLevel) {}

    private interface ObjectRead<T> {
        T from(ObjectTransactions object) throws IOException;
    }

    private final ObjectStore store;

    /** The pieces of each searched row. A row that is not folded is its only piece. */
    private final Map<Row, List<Row>> pieces = new HashMap<>();

    /** The transactions whose ends have not been seen, and the pieces with their records. */
    private final Map<Long, List<Row>> unmarked = new HashMap<>();

    /** The producer of each of them that has certainly not ended. */
    private final Map<Long, Long> unfinished = new TreeMap<>();

    /** The producer of each recent one that may have ended in a piece that does not show it. */
    private final Map<Long, Long> untracked = new HashMap<>();

    /** A transaction whose last record is older than this has none after the catalog's end. */
    private long recentMillis;

    private final Set<Long> abortedTransactions = new TreeSet<>();
    private long abortedRecords;
    private int featureLevel = FeatureLevel.OWNERSHIP;

    private UnfinishedTransactions(ObjectStore store) {
        this.store = store;
    }

    /**
     * Aborts the transactions that do not end within a catalog. It blocks, and only reads the
     * store.
     *
     * @param catalog has the keys as this store knows them
     */
    public static Result abortIn(PartitionCatalog catalog, ObjectStore store) throws IOException {
        return catalog.hasTransactions()
                ? new UnfinishedTransactions(store).run(catalog)
                : new Result(catalog, 0, 0, false, FeatureLevel.OWNERSHIP);
    }

    private Result run(PartitionCatalog catalog) throws IOException {
        List<Row> newest = List.copyOf(newestPieces(catalog));
        if (!newest.isEmpty()) {
            recentMillis = newest.get(newest.size() - 1).size().newestMillis() - SEARCHED_MILLIS;
        }
        for (Row piece : newest) {
            if (unlessUnreadable(piece, object -> follow(piece, object)).isEmpty()) {
                passUnreadable(piece);
            }
        }
        var rows = new ArrayList<Row>();
        for (Row row : catalog.rows()) {
            rows.addAll(replacementsOf(row));
            if (row.copy()
                    .filter(copy -> copy.isAttached() && !copy.aborted().isEmpty())
                    .isPresent()) {
                noteLevelOfAttached(row);
            }
        }
        return new Result(
                catalog.withRows(rows),
                abortedTransactions.size(),
                abortedRecords,
                !untracked.isEmpty(),
                featureLevel);
    }

    /** Rows in another location were searched when the catalog's own cluster attached them. */
    private Collection<Row> newestPieces(PartitionCatalog catalog) throws IOException {
        List<Row> rows =
                catalog.rows().stream()
                        .filter(row -> row.copy().filter(copy -> !copy.isAttached()).isPresent())
                        .toList();
        var newest = new ArrayDeque<Row>();
        for (int at = rows.size() - 1; at >= 0; at--) {
            List<Row> ofRow = piecesOf(rows.get(at));
            pieces.put(rows.get(at), ofRow);
            for (int index = ofRow.size() - 1; index >= 0; index--) {
                Row piece = ofRow.get(index);
                if (piece.endOffset() <= catalog.start().offset()
                        || (newest.size() >= SEARCHED_OBJECTS_MIN
                                && isLongBefore(piece, newest.getLast()))) {
                    return newest;
                }
                newest.addFirst(piece);
            }
        }
        return newest;
    }

    private static boolean isLongBefore(Row piece, Row last) {
        return piece.size().newestMillis() < last.size().newestMillis() - SEARCHED_MILLIS;
    }

    private List<Row> piecesOf(Row row) throws IOException {
        RemoteCopy copy = row.copy().orElseThrow();
        return copy.isManifest()
                ? Manifest.read(store, copy.key()).map(row::unfolded).orElse(List.of(row))
                : List.of(row);
    }

    /** Notes the transactions that end and begin in a piece, and returns the piece. */
    private Row follow(Row piece, ObjectTransactions object) throws IOException {
        var sought = new TreeSet<>(unfinished.keySet());
        sought.addAll(untracked.keySet());
        var lastOfProducers = new HashMap<Long, Long>();
        untracked.forEach((transaction, producer) -> lastOfProducers.put(producer, transaction));
        Set<Long> ended = object.endedAmong(sought, lastOfProducers);
        Stream.of(unmarked, unfinished, untracked).forEach(all -> all.keySet().removeAll(ended));
        if (!object.showsAllEnds()) {
            loseTrack();
        }
        add(piece, object.untrackedSince(recentMillis), untracked);
        Map<Long, Long> continuing = object.unfinished();
        List<Long> aborted = piece.copy().orElseThrow().aborted();
        continuing
                .keySet()
                .removeIf(
                        one ->
                                aborted.contains(one)
                                        || aborted.contains(TransactionCheckpoint.ALL));
        add(piece, continuing, unfinished);
        return piece;
    }

    /** A producer's new transaction shows that its earlier one has ended. */
    private void add(Row piece, Map<Long, Long> producers, Map<Long, Long> to) {
        untracked.values().removeAll(Set.copyOf(producers.values()));
        to.putAll(producers);
        for (long transaction : producers.keySet()) {
            unmarked.computeIfAbsent(transaction, first -> new ArrayList<>()).add(piece);
        }
    }

    /** Its records may be served one day, so those before it must not be hidden on suspicion. */
    private void passUnreadable(Row piece) {
        loseTrack();
        if (isRecent(piece)) {
            untracked.put(ObjectTransactions.UNKNOWN, ObjectTransactions.UNKNOWN);
        }
    }

    private void loseTrack() {
        unfinished.forEach(
                (transaction, producer) -> {
                    if (piecesWith(transaction).stream().anyMatch(this::isRecent)) {
                        untracked.put(transaction, producer);
                    }
                });
        unfinished.clear();
    }

    private boolean isRecent(Row piece) {
        return piece.size().newestMillis() >= recentMillis;
    }

    private List<Row> piecesWith(long transaction) {
        return unmarked.getOrDefault(transaction, List.of());
    }

    /** A manifest cannot be changed, so an affected one is replaced with its pieces. */
    private List<Row> replacementsOf(Row row) throws IOException {
        List<Row> before = pieces.getOrDefault(row, List.of());
        var after = new ArrayList<Row>();
        for (Row piece : before) {
            var inPiece = new TreeSet<>(unfinished.keySet());
            inPiece.removeIf(one -> !piecesWith(one).contains(piece));
            after.add(inPiece.isEmpty() ? piece : abort(piece, inPiece));
        }
        return after.equals(before) ? List.of(row) : after;
    }

    /** Damage must not prevent the attach, so each transaction then counts as one record. */
    private Row abort(Row piece, Set<Long> transactions) throws IOException {
        Map<Long, Long> counts =
                unlessUnreadable(piece, object -> object.recordsOf(transactions))
                        .orElseGet(
                                () -> transactions.stream().collect(toMap(one -> one, one -> 1L)));
        if (counts.isEmpty()) {
            return piece;
        }
        noteLevelOf(piece);
        RemoteCopy old = piece.copy().orElseThrow();
        long hidden = Math.min(old.records(), counts.values().stream().reduce(0L, Long::sum));
        abortedTransactions.addAll(counts.keySet());
        abortedRecords += hidden;
        long records = old.records() - hidden;
        var copy =
                new RemoteCopy(
                        old.key(),
                        false,
                        old.bytes(),
                        old.tailBytes(),
                        records,
                        old.timestampMillisMax(),
                        Stream.concat(old.aborted().stream(), counts.keySet().stream().sorted())
                                .toList(),
                        old.isMissing());
        return new Row(
                piece.number(),
                piece.baseOffset(),
                piece.epoch(),
                piece.size(),
                piece.compacted().map(was -> withRecords(was, records)),
                Optional.of(copy));
    }

    private static Compacted withRecords(Compacted was, long records) {
        long tombstones = Math.min(was.tombstones(), records);
        return new Compacted(was.generation(), records, tombstones, was.parts(), was.isMergeOnly());
    }

    /** Nodes before 0.7.0 serve every record of an object that was rewritten before its upload. */
    private void noteLevelOf(Row withAborted) throws IOException {
        if (withAborted.compacted().isPresent()
                && unlessUnreadable(withAborted, ObjectTransactions::isRewritten).orElse(true)) {
            featureLevel = FeatureLevel.INTEGRITY;
        }
    }

    /** The nodes may be able to read a location that this machine cannot. */
    private void noteLevelOfAttached(Row withAborted) {
        try {
            noteLevelOf(withAborted);
        } catch (IOException unreachable) {
            featureLevel = FeatureLevel.INTEGRITY;
        }
    }

    /** Returns empty if the object is absent or damaged, or is a manifest that is. */
    private <T> Optional<T> unlessUnreadable(Row piece, ObjectRead<T> read) throws IOException {
        RemoteCopy copy = piece.copy().orElseThrow();
        if (copy.isManifest()) {
            return Optional.empty();
        }
        String key = copy.object().key();
        ObjectTail.Source source = (at, length) -> store.read(key, at, length);
        try {
            return Optional.of(
                    read.from(new ObjectTransactions(copy, piece.size().entries(), source)));
        } catch (StoreException | WalException failure) {
            if (StoreException.is(StoreException.Kind.NOT_FOUND, failure)
                    || StorageFailures.isDamage(failure)) {
                return Optional.empty();
            }
            throw failure;
        }
    }
}
