package io.walrus.wal.file;

import io.walrus.wal.WalObserver;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the number of open stream files: near the limit, those that were not used for longest are
 * closed and reopened at their next use. A file with unsynced bytes and no mapping stays open,
 * because only the handle that was open during the write reliably reports a failed write-back; if
 * too many are unsynced, a sync is requested. Any thread; no lock.
 */
public final class FileHandleCache {

    /** Files that one opening checks at most, to bound the time of an append. */
    private static final int LOOKS_MAX = 32;

    private final int max;

    /** Closing begins below the limit, since a first pass only clears marks of recent use. */
    private final int closeAbove;

    private final WalObserver observer;
    private final Queue<FileHandle> open = new ConcurrentLinkedQueue<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicBoolean syncAsked = new AtomicBoolean();
    private volatile Runnable sync = () -> {};

    public FileHandleCache(int max, WalObserver observer) {
        this.max = max;
        this.closeAbove = max - max / 16;
        this.observer = observer;
    }

    /**
     * @param ask has everything synced soon, and {@link #synced} called then
     */
    public void syncBy(Runnable ask) {
        sync = ask;
    }

    /** A handle was opened; called without its monitor. */
    void opened(FileHandle handle) {
        open.add(handle);
        if (count.incrementAndGet() > closeAbove) {
            closeIdle(LOOKS_MAX, closeAbove);
            syncNeeded();
        }
    }

    /** A file needs a sync: requests one if too many files are open. */
    public void syncNeeded() {
        if (count.get() > max && syncAsked.compareAndSet(false, true)) {
            sync.run();
        }
    }

    /** Whether files are opened so much faster than they are synced that appends must wait. */
    public boolean isOverrun() {
        return count.get() > WalOptions.openFilesPeak(max);
    }

    /** Everything written before is synced; a first pass clears the files' marks of recent use. */
    public void synced() {
        syncAsked.set(false);
        closeIdle(2 * count.get(), closeAbove);
    }

    /** Closes the files that have no mark of recent use, and clears the marks of the others. */
    public void closeUnused() {
        closeIdle(count.get(), 0);
    }

    /**
     * The process has no descriptor left. Returns whether any file was closed, and otherwise
     * requests a sync that makes some idle.
     */
    boolean closeAllIdle() {
        boolean hasClosed = closeIdle(2 * count.get(), 0);
        if (!hasClosed && count.get() > 0 && syncAsked.compareAndSet(false, true)) {
            sync.run();
        }
        return hasClosed;
    }

    /** For a sync that needs a descriptor, while the files that wait for it hold all of them. */
    boolean syncAndCloseOne() {
        FileHandle oldest = open.poll();
        if (oldest == null) {
            return false;
        }
        return requeueUnless(oldest.syncAndClose(), oldest);
    }

    private boolean closeIdle(int looks, int keptMin) {
        boolean hasClosed = false;
        for (int look = 0; look < looks && count.get() > keptMin; look++) {
            FileHandle oldest = open.poll();
            if (oldest == null) {
                break;
            }
            hasClosed |= requeueUnless(isClosed(oldest), oldest);
        }
        return hasClosed;
    }

    private boolean requeueUnless(boolean isClosed, FileHandle handle) {
        if (isClosed) {
            count.decrementAndGet();
        } else {
            open.add(handle);
        }
        return isClosed;
    }

    /** A failed close of a synced file does not affect the log. */
    private boolean isClosed(FileHandle oldest) {
        try {
            return oldest.closeIfIdle();
        } catch (IOException refused) {
            observer.leftBehind(oldest.path(), refused);
            return true;
        }
    }
}
