package io.walrus.metadata.raft.storage;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Term and vote on disk: durable before the library may answer with them. The file is a {@link
 * SectorLine}, so most votes overwrite it with one sync, where a rename would need two.
 *
 * <p>Called under the library's own lock. Blocking. A failed write is final: this member must not
 * vote again before it is reopened. On a full disk the file that was kept in reserve for that makes
 * room; when that is used up too, a vote waits for room.
 */
public final class FileVoteStorage implements RaftMetaStorage {
    private static final System.Logger LOG = System.getLogger(FileVoteStorage.class.getName());
    static final String FORMAT = "walrus-vote-1";
    private static final int RESERVE_BYTES = 16 << 10;

    private final Path file;
    private final Path reserve;
    private final RaftDisk disk;
    private final Consumer<Throwable> onFailure;
    private volatile long term;
    private PeerId votedFor = PeerId.emptyPeer();
    private long termMin;
    private boolean failed;

    /** Whether the file's name, and its length of one sector, are known to be durable. */
    private boolean isPrepared;

    private volatile boolean hasGivenUp;
    private volatile boolean isWriting;
    private volatile LongConsumer onStored = millis -> {};

    public FileVoteStorage(Path file, Consumer<Throwable> onFailure) {
        this(file, new LocalDisk(), onFailure);
    }

    public FileVoteStorage(Path file, RaftDisk disk, Consumer<Throwable> onFailure) {
        this.file = file;
        this.reserve = file.resolveSibling(file.getFileName() + ".reserve");
        this.disk = disk;
        this.onFailure = onFailure;
    }

    /**
     * Makes {@link #init} refuse a vote that is missing or older than the log. A member stores a
     * term before any entry of that term, and one that has forgotten a term could vote twice in it.
     */
    public void requireTerm(long lastLogTerm) {
        termMin = lastLogTerm;
    }

    @Override
    public boolean init(RaftMetaStorageOptions options) {
        try {
            if (disk.exists(file)) {
                load();
                // The previous process may have died between its write and its sync.
                disk.sync(file);
            }
            if (term < termMin) {
                throw new LogDamagedException(
                        file,
                        0,
                        "expected at least term %s, which the log has, but found %s"
                                .formatted(
                                        termMin, disk.exists(file) ? "term " + term : "no file"));
            }
            keepReserve();
            return true;
        } catch (IOException | RuntimeException e) {
            failed = true;
            onFailure.accept(e);
            return false;
        }
    }

    @Override
    public void shutdown() {}

    /** A vote that waits for room is refused: the member stops. Any thread. */
    public void giveUp() {
        hasGivenUp = true;
    }

    /** Reports the milliseconds that each write took, while the library still holds its lock. */
    public void onStored(LongConsumer listener) {
        onStored = listener;
    }

    /** Whether a write is in progress, during which the library holds its lock. Any thread. */
    public boolean isWriting() {
        return isWriting;
    }

    @Override
    public boolean setTerm(long newTerm) {
        return setTermAndVotedFor(newTerm, votedFor);
    }

    /** Readable from any thread. */
    @Override
    public long getTerm() {
        return term;
    }

    @Override
    public boolean setVotedFor(PeerId peer) {
        return setTermAndVotedFor(term, peer);
    }

    @Override
    public PeerId getVotedFor() {
        return votedFor;
    }

    @Override
    public boolean setTermAndVotedFor(long newTerm, PeerId peer) {
        if (failed) {
            return false;
        }
        long startNanos = System.nanoTime();
        isWriting = true;
        try {
            replaceWhenThereIsRoom(encode(newTerm, peer));
        } catch (IOException e) {
            failed = true;
            onFailure.accept(e);
            return false;
        } finally {
            isWriting = false;
        }
        term = newTerm;
        votedFor = peer;
        onStored.accept(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
        return true;
    }

    /** Writes the file of a member that has not voted in that term. */
    static void writeWithoutVote(Path file, long term) throws IOException {
        DurableFile.write(file, encode(term, PeerId.emptyPeer()));
    }

    private static byte[] encode(long term, PeerId peer) {
        return SectorLine.encode(FORMAT + " " + term + " " + (peer.isEmpty() ? "-" : peer));
    }

    private void replaceWhenThereIsRoom(byte[] content) throws IOException {
        boolean isDone = false;
        while (!isDone) {
            try {
                replace(content);
                isDone = true;
            } catch (IOException e) {
                if (!Shortage.caused(e) || hasGivenUp) {
                    throw e;
                }
                if (!disk.delete(reserve)) {
                    Shortage.pause();
                }
            }
        }
        keepReserve();
    }

    private void replace(byte[] content) throws IOException {
        boolean fits = content.length == RaftDisk.SECTOR_BYTES;
        boolean overwrites = isPrepared && fits && disk.exists(file);
        isPrepared = false;
        if (overwrites) {
            disk.overwrite(file, content);
        } else {
            disk.replace(file, content);
        }
        isPrepared = fits;
    }

    /** As soon as there is room for it. */
    private void keepReserve() {
        if (!disk.exists(reserve)) {
            try {
                disk.write(reserve, new byte[RESERVE_BYTES]);
            } catch (IOException e) {
                LOG.log(
                        System.Logger.Level.DEBUG,
                        "Cannot reserve disk space for the vote file: {0}",
                        e.toString());
            }
        }
    }

    private void load() throws IOException {
        List<String> words = SectorLine.decode(disk.read(file)).orElse(List.of());
        if (words.size() != 3 || !words.get(0).equals(FORMAT)) {
            throw new LogDamagedException(
                    file, 0, "the file does not contain a vote with a matching checksum");
        }
        term = Long.parseLong(words.get(1));
        votedFor = new PeerId();
        if (!words.get(2).equals("-") && !votedFor.parse(words.get(2))) {
            throw new LogDamagedException(
                    file, 0, "the vote names an invalid peer: " + words.get(2));
        }
    }
}
