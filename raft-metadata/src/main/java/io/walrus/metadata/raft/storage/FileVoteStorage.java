package io.walrus.metadata.raft.storage;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Term and vote on disk: durable before the library may answer with them. One line of text with its
 * checksum, padded with spaces to one sector so that {@link SectorWriter} can overwrite it.
 *
 * <p>Called under the library's own lock. Blocking. A failed write is final: this member must not
 * vote again before it is reopened. On a full disk the file that was kept in reserve for that makes
 * room; when that is used up too, a vote waits for room.
 */
public final class FileVoteStorage implements RaftMetaStorage {
    private static final System.Logger LOG = System.getLogger(FileVoteStorage.class.getName());
    static final String FORMAT = "walrus-vote-1";
    private static final int RESERVE_BYTES = 16 << 10;

    /** Puts a whole new content in a file's place, durably. */
    public interface Replacement {
        void replace(Path file, byte[] content) throws IOException;
    }

    private final Path file;
    private final Path reserve;
    private final Replacement replacement;
    private final Consumer<Throwable> onFailure;
    private volatile long term;
    private PeerId votedFor = PeerId.emptyPeer();
    private boolean failed;
    private volatile boolean hasGivenUp;
    private volatile boolean isWriting;
    private volatile LongConsumer onStored = millis -> {};

    public FileVoteStorage(Path file, Consumer<Throwable> onFailure) {
        this(file, new SectorWriter(), onFailure);
    }

    public FileVoteStorage(Path file, Replacement replacement, Consumer<Throwable> onFailure) {
        this.file = file;
        this.reserve = file.resolveSibling(file.getFileName() + ".reserve");
        this.replacement = replacement;
        this.onFailure = onFailure;
    }

    @Override
    public boolean init(RaftMetaStorageOptions options) {
        try {
            Files.createDirectories(file.getParent());
            if (Files.exists(file)) {
                load();
                // The previous process may have died between its write and its sync.
                DurableFile.force(file);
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
        String line = FORMAT + " " + term + " " + (peer.isEmpty() ? "-" : peer.toString());
        String checked = line + " " + checksum(line.getBytes(StandardCharsets.UTF_8)) + "\n";
        String padding = " ".repeat(Math.max(0, SectorWriter.SECTOR_BYTES - checked.length()));
        return (checked + padding).getBytes(StandardCharsets.UTF_8);
    }

    private void replaceWhenThereIsRoom(byte[] content) throws IOException {
        boolean isDone = false;
        while (!isDone) {
            try {
                replacement.replace(file, content);
                isDone = true;
            } catch (IOException e) {
                if (!Shortage.caused(e) || hasGivenUp) {
                    throw e;
                }
                if (!Files.deleteIfExists(reserve)) {
                    Shortage.pause();
                }
            }
        }
        keepReserve();
    }

    /** As soon as there is room for it. */
    private void keepReserve() {
        if (!Files.exists(reserve)) {
            try {
                DurableFile.write(reserve, new byte[RESERVE_BYTES]);
            } catch (IOException e) {
                LOG.log(
                        System.Logger.Level.DEBUG,
                        "Cannot reserve disk space for the vote file: {0}",
                        e.toString());
            }
        }
    }

    private void load() throws IOException {
        String content = Files.readString(file);
        List<String> words = List.of(content.strip().split(" "));
        if (words.size() != 4 || !words.get(0).equals(FORMAT)) {
            throw new LogDamagedException(
                    file, 0, "the file does not contain a vote in the expected format");
        }
        String line = String.join(" ", words.subList(0, 3));
        if (!checksum(line.getBytes(StandardCharsets.UTF_8)).equals(words.get(3))) {
            throw new LogDamagedException(file, 0, "the checksum does not match");
        }
        term = Long.parseLong(words.get(1));
        votedFor = new PeerId();
        if (!words.get(2).equals("-") && !votedFor.parse(words.get(2))) {
            throw new LogDamagedException(
                    file, 0, "the vote names an invalid peer: " + words.get(2));
        }
    }

    private static String checksum(byte[] bytes) {
        return Integer.toHexString(LogFormat.crc(bytes, 0, bytes.length));
    }
}
