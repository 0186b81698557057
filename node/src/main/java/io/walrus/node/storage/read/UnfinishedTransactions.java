package io.walrus.node.storage.read;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.node.storage.engine.StorageFailures;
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
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Makes a partition that is to be attached end between transactions. A transaction whose marker was
 * not uploaded may have further records that were not uploaded either, so it counts as aborted,
 * like one that is open during a backup.
 *
 * <p>Ending the partition earlier would not work, because overlapping transactions can cross every
 * segment boundary. The objects themselves show the markers, so a catalog needs no help from its
 * writer.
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

    /** The catalog to attach, and how many transactions and records it leaves out. */
    public record Result(PartitionCatalog catalog, int transactions, long records) {}

    private final ObjectStore store;

    /** The pieces of each searched row. A row that is not folded is its only piece. */
    private final Map<Row, List<Row>> pieces = new HashMap<>();

    /** The transactions whose markers have not been seen, and the pieces with their records. */
    private final Map<Long, List<Row>> unmarked = new HashMap<>();

    /** Those of them that cannot have ended in a piece whose markers are unknown. */
    private final Set<Long> unfinished = new TreeSet<>();

    private long abortedRecords;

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
                : new Result(catalog, 0, 0);
    }

    private Result run(PartitionCatalog catalog) throws IOException {
        for (Row piece : newestPieces(catalog)) {
            if (!tryFollow(piece)) {
                unfinished.clear();
            }
        }
        var rows = new ArrayList<Row>();
        for (Row row : catalog.rows()) {
            rows.addAll(replacementsOf(row));
        }
        return new Result(catalog.withRows(rows), unfinished.size(), abortedRecords);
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

    /**
     * Notes the transactions that end and begin in a piece. Returns false if it is merged or
     * unreadable: its records may be served, so those before it must not be hidden on suspicion.
     */
    private boolean tryFollow(Row piece) throws IOException {
        try {
            Optional<ObjectTransactions> object = open(piece);
            if (object.isPresent()) {
                follow(piece, object.get());
            }
            return object.isPresent();
        } catch (StoreException | WalException failure) {
            if (isUnreadable(failure)) {
                return false;
            }
            throw failure;
        }
    }

    private void follow(Row piece, ObjectTransactions object) throws IOException {
        Set<Long> ended = object.endedAmong(unfinished);
        unfinished.removeAll(ended);
        unmarked.keySet().removeAll(ended);
        List<Long> aborted = piece.copy().orElseThrow().aborted();
        for (long transaction : object.unfinished()) {
            if (!aborted.contains(transaction) && !aborted.contains(TransactionCheckpoint.ALL)) {
                unfinished.add(transaction);
                unmarked.computeIfAbsent(transaction, first -> new ArrayList<>()).add(piece);
            }
        }
    }

    /** A manifest cannot be changed, so an affected one is replaced with its pieces. */
    private List<Row> replacementsOf(Row row) throws IOException {
        List<Row> before = pieces.getOrDefault(row, List.of());
        var after = new ArrayList<Row>();
        for (Row piece : before) {
            var inPiece = new TreeSet<>(unfinished);
            inPiece.removeIf(one -> !unmarked.getOrDefault(one, List.of()).contains(piece));
            after.add(inPiece.isEmpty() ? piece : abort(piece, inPiece));
        }
        return after.equals(before) ? List.of(row) : after;
    }

    private Row abort(Row piece, Set<Long> transactions) throws IOException {
        long hidden = recordsOf(piece, transactions);
        abortedRecords += hidden;
        RemoteCopy old = piece.copy().orElseThrow();
        long records = old.records() - hidden;
        var copy =
                new RemoteCopy(
                        old.key(),
                        false,
                        old.bytes(),
                        old.tailBytes(),
                        records,
                        old.timestampMillisMax(),
                        Stream.concat(old.aborted().stream(), transactions.stream()).toList(),
                        old.isMissing());
        Optional<Compacted> compacted =
                piece.compacted()
                        .map(
                                was ->
                                        new Compacted(
                                                was.generation(),
                                                records,
                                                records,
                                                was.parts(),
                                                true));
        return new Row(
                piece.number(),
                piece.baseOffset(),
                piece.epoch(),
                piece.size(),
                compacted,
                Optional.of(copy));
    }

    /**
     * Damage must not prevent the attach. Each transaction is known to have at least one record.
     */
    private long recordsOf(Row piece, Set<Long> transactions) throws IOException {
        try {
            return open(piece).orElseThrow().recordsOf(transactions);
        } catch (StoreException | WalException failure) {
            if (isUnreadable(failure)) {
                return transactions.size();
            }
            throw failure;
        }
    }

    private Optional<ObjectTransactions> open(Row piece) throws IOException {
        RemoteCopy copy = piece.copy().orElseThrow();
        return copy.isManifest()
                ? Optional.empty()
                : ObjectTransactions.open(
                        copy,
                        piece.size().entries(),
                        (at, length) -> store.read(copy.key(), at, length));
    }

    private static boolean isUnreadable(Exception failure) {
        return StoreException.is(StoreException.Kind.NOT_FOUND, failure)
                || StorageFailures.isDamage(failure);
    }
}
