package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BucketLock.Intent;
import io.walrus.cli.output.ShutdownHook;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.internal.store.ObjectStore.Upload;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A backup in a bucket, which is changed only while the command has its {@link BucketLock}.
 *
 * <p>Ctrl-C releases the lock while the command's threads are still running. It therefore waits for
 * the change in flight, and refuses all later ones.
 *
 * <p>A request that timed out may take effect later. The lock then stays, so that the next command
 * takes it over and settles that request. That does not cover a deletion whose retry succeeded, so
 * the name of a deleted file is never used again.
 */
final class BucketLocation extends BackupLocation {

    private static final int RELEASE_SECONDS_MAX = 30;

    /** What a run leaves if it fails before its first snapshot. */
    private static final Set<String> OWN_NAMES =
            Set.of(MARKER, LOCK_FILE, BucketLock.PREFIX, PACKS.prefix(), SNAPSHOTS.prefix());

    private interface Change {
        void run() throws IOException;
    }

    private final ObjectStore store;
    private final String location;
    private final CliStreams streams;
    private final BucketTimer timer;
    private final ShutdownHook atSignal;

    /** The highest retired number of each series that has been recovered. */
    private final Map<Series, Integer> retired = new ConcurrentHashMap<>();

    /**
     * Is held during each change, and guards the fields below. It is fair, so that a release is not
     * overtaken.
     */
    private final ReentrantLock changing = new ReentrantLock(true);

    private @Nullable BucketLock lock;
    private @Nullable Upload upload;
    private boolean isReleased;

    /** The key of a failed change that may still take effect. */
    private @Nullable String unsettled;

    BucketLocation(ObjectStore store, String location, CliStreams streams, BucketTimer timer) {
        super(store);
        this.store = store;
        this.location = location;
        this.streams = streams;
        this.timer = timer;
        this.atSignal = new ShutdownHook(this::releaseAtOnce, 0);
    }

    @Override
    Optional<String> foreignFile() throws IOException {
        return store.listChildren("").stream()
                .map(Item::key)
                .filter(name -> !OWN_NAMES.contains(name))
                .findFirst();
    }

    /** A reader that may not write cannot remove an abandoned lock either, so no lock stops it. */
    @Override
    void lock(Use use) throws IOException {
        BucketLock own = BucketLock.of(store, use);
        try {
            change(() -> take(own));
        } catch (IOException failure) {
            if (use != Use.READ || !StoreException.is(Kind.REFUSED, failure)) {
                throw failure;
            }
            streams.err()
                    .printf(
                            "Reading %s without a lock, because it refuses writes. If it is pruned meanwhile, this command may fail and has to be run again.%n",
                            this);
            return;
        }
        timer.repeat(BucketLock.RENEWAL_SECONDS, () -> renew(own));
        List<BucketLock> abandoned = new LockWatch(this, own, timer, streams).awaitAbandoned();
        for (BucketLock other : abandoned) {
            changeIfLocked(() -> other.revokeFor(own));
        }
        // A reader changes no file, so it leaves the revoked locks to the next backup or prune.
        if (use != Use.READ) {
            for (BucketLock other : abandoned) {
                settle(other);
                changeIfLocked(other::delete);
            }
            change(own::deleteRemainsOfOthers);
        }
    }

    private static void renew(BucketLock own) {
        try {
            own.renew();
        } catch (IOException outage) {
            // If the lock is taken over meanwhile, the next change notices it.
        }
    }

    /** Makes the last request of a revoked lock's holder harmless, however late it arrives. */
    private void settle(BucketLock revoked) throws IOException {
        if (revoked.isShared()) {
            return;
        }
        // Without conditional writes, a late pack would replace a new one of the same number.
        retire(PACKS, discardNext(PACKS));
        Optional<Intent> intent = revoked.intent();
        if (intent.isPresent()) {
            complete(intent.get());
        }
    }

    private void complete(Intent intent) throws IOException {
        if (intent.isDeletion()) {
            delete(intent.key());
            return;
        }
        try {
            changeIfLocked(() -> store.discardUploads(intent.key()));
            createManifest(intent.key(), intent.manifest().getBytes());
        } catch (StoreException failure) {
            if (!StoreException.is(Kind.EXISTS, failure)) {
                throw failure;
            }
        }
    }

    /** A request that fails without a definite answer may have created the lock. */
    private void take(BucketLock own) throws IOException {
        lock = own;
        try {
            own.create();
        } catch (IOException failure) {
            if (StoreException.is(Kind.REFUSED, failure)) {
                lock = null;
            }
            throw failure;
        }
    }

    List<BucketLock> locks() throws IOException {
        return BucketLock.allIn(store);
    }

    /** Removes locks by name, so that a command which has started meanwhile keeps its own. */
    void unlock(List<String> names) throws IOException {
        List<BucketLock> named =
                locks().stream().filter(one -> names.contains(one.name())).toList();
        for (String name : names) {
            if (named.stream().noneMatch(one -> one.name().equals(name))) {
                throw refused(
                        "%s has no lock %s; list them with 'walrus snapshot unlock %s'",
                        this, name, this);
            }
        }
        for (BucketLock one : named) {
            one.delete();
        }
    }

    /**
     * Some servers list unfinished uploads only by their exact key, which {@link #create} makes
     * predictable.
     */
    @Override
    void recover(Series series) throws IOException {
        discardNext(series);
    }

    private int discardNext(Series series) throws IOException {
        retired.put(series, lastNumber(tombstonesOf(series)));
        int next = numberAfter(series, lastNumber(series));
        changeIfLocked(() -> store.discardUploads(series.key(next)));
        return next;
    }

    /** Keeps only the highest tombstone of the series. */
    @Override
    void retire(Series series, int number) throws IOException {
        Series tombstones = tombstonesOf(series);
        int highest = retired.merge(series, number, Math::max);
        replace(tombstones.key(highest), new byte[0]);
        for (Item older : list(tombstones).headMap(highest).values()) {
            changeIfLocked(() -> store.delete(older.key()));
        }
    }

    @Override
    int numberAfter(Series series, int last) {
        return Math.max(last, retired.getOrDefault(series, 0)) + 1;
    }

    private int lastNumber(Series series) throws IOException {
        NavigableMap<Integer, Item> files = list(series);
        return files.isEmpty() ? 0 : files.lastKey();
    }

    private static Series tombstonesOf(Series series) {
        return new Series(series.prefix(), ".deleted");
    }

    @Override
    Upload create(String key) throws IOException {
        change(() -> upload = store.create(key));
        return new Upload() {
            @Override
            public void write(byte[] bytes) throws IOException {
                change(() -> Objects.requireNonNull(upload).write(bytes));
            }

            @Override
            public void commit() throws IOException {
                Change commit = () -> Objects.requireNonNull(upload).commit();
                changeIfLocked(() -> runOrKeepLock(key, commit));
            }

            @Override
            public void close() throws IOException {
                change(BucketLocation.this::closeUpload);
            }
        };
    }

    private void closeUpload() throws IOException {
        Upload open = upload;
        upload = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    void replace(String key, byte[] bytes) throws IOException {
        changeIfLocked(() -> store.replace(key, bytes));
    }

    @Override
    void delete(String key) throws IOException {
        announced(new Intent(key, Buffer.buffer()), () -> store.delete(key));
    }

    @Override
    void createManifest(String key, byte[] bytes) throws IOException {
        announced(new Intent(key, Buffer.buffer(bytes)), () -> store.create(key, bytes));
    }

    /**
     * A late deletion may hit a pack that is used again, and a late manifest may lack its packs.
     */
    private void announced(Intent intent, Change change) throws IOException {
        change(
                () -> {
                    if (lock != null) {
                        lock.announce(intent);
                    }
                    changeIfLocked(() -> runOrKeepLock(intent.key(), change));
                });
    }

    private void runOrKeepLock(String key, Change change) throws IOException {
        try {
            change.run();
        } catch (IOException failure) {
            if (!(failure instanceof StoreException)) {
                unsettled = key;
            }
            throw failure;
        }
    }

    /** An operator or another command may have taken this one for dead. */
    private void changeIfLocked(Change change) throws IOException {
        change(
                () -> {
                    if (lock == null || !lock.isHeld()) {
                        throw new IOException("the lock of this command was removed or taken over");
                    }
                    change.run();
                });
    }

    private void change(Change change) throws IOException {
        changing.lock();
        try {
            if (isReleased) {
                throw new InterruptedIOException("the command was interrupted");
            }
            change.run();
        } finally {
            changing.unlock();
        }
    }

    private void releaseAtOnce() {
        timer.stopWaiting();
        release();
    }

    /** Ends all changes, and deletes the lock. Any thread may call it, also repeatedly. */
    void release() {
        // At the prompt, Ctrl-C interrupts the thread, which would fail the requests below.
        boolean wasInterrupted = Thread.interrupted();
        if (wasInterrupted) {
            timer.stopWaiting();
        }
        timer.stopRepeating();
        try {
            if (!changing.tryLock(RELEASE_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IOException("a request is still in flight");
            }
            try {
                isReleased = true;
                deleteLock();
            } finally {
                changing.unlock();
            }
        } catch (IOException | InterruptedException failure) {
            wasInterrupted |= failure instanceof InterruptedException;
            streams.err()
                    .printf(
                            "Warning: %s may still be locked (%s). The next command takes the lock over.%n",
                            this, Objects.requireNonNullElse(failure.getMessage(), "interrupted"));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void deleteLock() throws IOException {
        try {
            closeUpload();
        } catch (IOException leftBehind) {
            // The next backup or prune discards it.
        }
        BucketLock own = lock;
        lock = null;
        if (own != null && unsettled != null) {
            streams.err()
                    .printf(
                            "Warning: %s stays locked, because the failed request for %s may still take effect. The next command takes the lock over.%n",
                            this, unsettled);
        } else if (own != null) {
            own.delete();
        }
    }

    @Override
    boolean isRemote() {
        return true;
    }

    @Override
    boolean isDamage(IOException failure) {
        return false;
    }

    @Override
    String nameOf(String key) {
        return location.replaceFirst("/*(\\?.*)?$", "") + "/" + key;
    }

    @Override
    public String toString() {
        return location;
    }

    @Override
    public void close() throws IOException {
        try (store;
                atSignal) {
            release();
        }
    }
}
