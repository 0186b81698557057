package io.walrus.metadata.raft.storage;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.codec.LogEntryCodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.walrus.metadata.raft.MetadataStartException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The replicated log on disk: a chain of files, each batch forced before it counts.
 *
 * <p>Thread-safe: one lock guards the index and the files; the library writes from one thread and
 * reads from several. Blocking. A failed write or force is final: nothing is accepted after it,
 * until the storage is opened again. A {@link Shortage} is not a failure: a write waits until there
 * is room, with nothing of it written and the lock given back meanwhile.
 */
public final class FileLogStorage implements LogStorage {
    private static final System.Logger LOG = System.getLogger(FileLogStorage.class.getName());

    private final Path directory;
    private final long fileBytesMax;
    private final FileAllocator allocator;
    private final Consumer<Throwable> onFailure;
    private final UnsureMark unsure;

    private final Object lock = new Object();
    private final Deque<LogFile> files = new ArrayDeque<>();
    private final List<Place> places = new ArrayList<>();
    private final RecentEntries recent = new RecentEntries();
    private long firstIndex = 1;
    private Throwable failure;
    private boolean hasGivenUp;
    private boolean isReadOnly;
    private boolean wasDiskFull;
    private LogEntryCodecFactory codec;

    /** A write waits for room on the disk; readable without the lock. */
    private volatile boolean waitsForRoom;

    /** The last entry on the disk; readable without the lock. */
    private volatile long storedIndex;

    /** Where an entry is: its file and its bytes in there. */
    private record Place(LogFile file, LogFormat.Entry entry) {}

    public FileLogStorage(Path directory, long fileBytesMax, Consumer<Throwable> onFailure) {
        this(directory, fileBytesMax, FileAllocator.ZEROS, onFailure);
    }

    public FileLogStorage(
            Path directory,
            long fileBytesMax,
            FileAllocator allocator,
            Consumer<Throwable> onFailure) {
        this.directory = directory;
        this.fileBytesMax = fileBytesMax;
        this.allocator = allocator;
        this.onFailure = onFailure;
        this.unsure = new UnsureMark(directory.resolveSibling(""));
    }

    /** Returns the mark that this log sets when it may have lost acknowledged entries. */
    public UnsureMark unsureMark() {
        return unsure;
    }

    /** Returns all entries of a log that is not open, and leaves its files as they are. */
    static List<LogEntry> read(Path directory, LogEntryCodecFactory codec) throws IOException {
        FileLogStorage log = new FileLogStorage(directory, 0, failure -> {});
        log.isReadOnly = true;
        log.codec = codec;
        try {
            log.openFiles();
            List<LogEntry> entries = new ArrayList<>();
            for (Place place : log.places) {
                entries.add(log.decode(place));
            }
            return entries;
        } finally {
            log.closeQuietly();
        }
    }

    /** Opens and closes the log once: throws what is wrong with it. Blocking. */
    public void check() {
        synchronized (lock) {
            try {
                PrivateDirectory.create(directory);
                openFiles();
            } catch (IOException e) {
                throw new MetadataStartException("cannot open the Raft log: " + e.getMessage(), e);
            } finally {
                closeQuietly();
                failure = null;
            }
        }
    }

    @Override
    public boolean init(LogStorageOptions options) {
        synchronized (lock) {
            codec = options.getLogEntryCodecFactory();
            try {
                PrivateDirectory.create(directory);
                openFiles();
                loadConfigurations(options.getConfigurationManager());
                storedIndex = nextIndex() - 1;
                return true;
            } catch (IOException | RuntimeException e) {
                fail("open the Raft log", e);
                closeQuietly();
                return false;
            }
        }
    }

    @Override
    public void shutdown() {
        synchronized (lock) {
            closeQuietly();
            lock.notifyAll();
        }
    }

    /** Whether the disk is full and a write waits. Does not block. */
    public boolean waitsForRoom() {
        return waitsForRoom;
    }

    /** Returns the index of the last entry on the disk. Does not block. */
    public long storedIndex() {
        return storedIndex;
    }

    /** A write that waits for room is refused, and so is any later one: the member stops. */
    public void giveUp() {
        synchronized (lock) {
            hasGivenUp = true;
            lock.notifyAll();
        }
    }

    @Override
    public long getFirstLogIndex() {
        synchronized (lock) {
            return firstIndex;
        }
    }

    @Override
    public long getLastLogIndex() {
        synchronized (lock) {
            return nextIndex() - 1;
        }
    }

    @Override
    public LogEntry getEntry(long index) {
        LogEntry known = recent.get(index);
        return known == null ? readEntry(index) : known;
    }

    /** Returns the encoded proposal of a data entry. */
    public static byte[] dataOf(LogEntry entry) {
        return bytesOf(entry.getData());
    }

    /** Copies the data of an entry, and leaves its position as it is. */
    public static byte[] bytesOf(ByteBuffer entryData) {
        ByteBuffer data = entryData.duplicate();
        byte[] bytes = new byte[data.remaining()];
        data.get(bytes);
        return bytes;
    }

    private LogEntry readEntry(long index) {
        synchronized (lock) {
            if (index < firstIndex || index >= nextIndex()) {
                return null;
            }
            Place place = places.get((int) (index - firstIndex));
            try {
                LogEntry entry = codec.decoder().decode(place.file().read(place.entry()));
                if (index == nextIndex() - 1) {
                    recent.put(entry);
                }
                return entry;
            } catch (IOException e) {
                fail("read Raft entry " + index, e);
                return null;
            }
        }
    }

    @Override
    @Deprecated
    public long getTerm(long index) {
        LogEntry entry = getEntry(index);
        return entry == null ? 0 : entry.getId().getTerm();
    }

    @Override
    public boolean appendEntry(LogEntry entry) {
        return appendEntries(List.of(entry)) == 1;
    }

    @Override
    public int appendEntries(List<LogEntry> entries) {
        if (entries.isEmpty()) {
            return 0;
        }
        synchronized (lock) {
            long index = entries.get(0).getId().getIndex();
            if (index != nextIndex()) {
                LOG.log(
                        System.Logger.Level.ERROR,
                        "Refused to append Raft entry {1}, because the next entry must be {0}",
                        nextIndex(),
                        index);
                return 0;
            }
            List<byte[]> encoded = new ArrayList<>(entries.size());
            entries.forEach(entry -> encoded.add(codec.encoder().encode(entry)));
            if (!write(LogFormat.ENTRIES, index, encoded)) {
                return 0;
            }
            entries.forEach(recent::put);
            return entries.size();
        }
    }

    @Override
    public boolean truncatePrefix(long firstIndexKept) {
        synchronized (lock) {
            if (firstIndexKept <= firstIndex) {
                return true;
            }
            if (firstIndexKept >= nextIndex()) {
                return reset(firstIndexKept);
            }
            recent.clear();
            places.subList(0, (int) (firstIndexKept - firstIndex)).clear();
            firstIndex = firstIndexKept;
            return deleteFilesBefore(firstIndexKept);
        }
    }

    @Override
    public boolean truncateSuffix(long lastIndexKept) {
        synchronized (lock) {
            if (lastIndexKept >= nextIndex() - 1) {
                return true;
            }
            boolean isCut = write(LogFormat.KEEP_TO, lastIndexKept, List.of());
            recent.clear();
            return isCut;
        }
    }

    @Override
    public boolean reset(long nextLogIndex) {
        synchronized (lock) {
            if (!write(LogFormat.BEGIN_AT, nextLogIndex, List.of())) {
                return false;
            }
            recent.clear();
            return roll() && deleteFilesBefore(nextLogIndex);
        }
    }

    private boolean write(byte kind, long index, List<byte[]> entries) {
        try {
            ByteBuffer frame = LogFormat.frame(kind, index, entries);
            if (!whenThereIsRoom(() -> preallocate(frame.limit()))) {
                return false;
            }
            LogFile file = files.getLast();
            replay(file, file.append(frame));
            storedIndex = nextIndex() - 1;
            return true;
        } catch (IOException | RuntimeException e) {
            fail("write the Raft log", e);
            return false;
        }
    }

    private void preallocate(int frameBytes) throws IOException {
        if (files.getLast().endPosition() >= fileBytesMax) {
            startFile();
        }
        files.getLast().preallocate(frameBytes, allocator);
    }

    private void startFile() throws IOException {
        LogFile fresh = LogFile.create(directory, files.getLast().number + 1, nextIndex());
        files.getLast().trim();
        files.addLast(fresh);
    }

    /** Something that takes room and changes nothing if there is none. */
    private interface Step {
        void take() throws IOException;
    }

    /** False if this log has failed, or was told to stop while it waited. */
    private boolean whenThereIsRoom(Step step) throws IOException {
        while (failure == null) {
            try {
                step.take();
                tellRoom();
                return true;
            } catch (IOException e) {
                if (!Shortage.caused(e)) {
                    throw e;
                }
                if (hasGivenUp) {
                    return false;
                }
                tellFull(e);
                awaitRoom();
            }
        }
        return false;
    }

    /** Gives the lock back while it waits. */
    private void awaitRoom() throws IOException {
        try {
            lock.wait(Shortage.PAUSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for disk space", e);
        }
    }

    private void tellFull(IOException full) {
        if (!waitsForRoom) {
            waitsForRoom = true;
            wasDiskFull = FullDisk.isToldBy(full);
            LOG.log(
                    System.Logger.Level.WARNING,
                    wasDiskFull
                            ? "No space left for the Raft log in {0} ({1}). Free some disk "
                                    + "space, and this member will resume automatically"
                            : "Cannot open a file of the Raft log in {0} ({1}). "
                                    + "This member will resume once other files are closed",
                    directory,
                    full.getMessage());
        }
    }

    private void tellRoom() {
        if (waitsForRoom) {
            waitsForRoom = false;
            LOG.log(
                    System.Logger.Level.WARNING,
                    wasDiskFull
                            ? "Disk space is available again in {0}, so this member has resumed"
                            : "Files can be opened again in {0}, so this member has resumed",
                    directory);
        }
    }

    private boolean roll() {
        try {
            return whenThereIsRoom(this::startFile);
        } catch (IOException e) {
            fail("start a new Raft log file", e);
            return false;
        }
    }

    /** Deletes oldest files first, so that what is left is always a chain. */
    private boolean deleteFilesBefore(long firstIndexKept) {
        try {
            boolean deleted = false;
            while (files.size() > 1 && files.getFirst().lastIndexEver < firstIndexKept) {
                files.removeFirst().delete();
                deleted = true;
            }
            return !deleted || whenThereIsRoom(() -> DurableFile.forceDirectory(directory));
        } catch (IOException e) {
            fail("delete old Raft log files", e);
            return false;
        }
    }

    private void openFiles() throws IOException {
        unsure.load();
        files.clear();
        places.clear();
        firstIndex = 1;
        List<Path> found = filesNamed("\\d{12}\\.log");
        for (Path path : found) {
            openFile(path, path.equals(found.get(found.size() - 1)));
        }
        adoptLocalizedFiles();
        if (files.isEmpty() && !isReadOnly) {
            long number = found.isEmpty() ? 1 : numberOf(found.get(found.size() - 1));
            files.addLast(LogFile.create(directory, number, nextIndex()));
        } else if (!isReadOnly) {
            // A killed process may have created or written the newest file without syncing it.
            DurableFile.force(files.getLast().path);
            DurableFile.forceDirectory(directory);
        }
    }

    private List<Path> filesNamed(String pattern) throws IOException {
        try (Stream<Path> listed = Files.list(directory)) {
            return listed.filter(path -> path.getFileName().toString().matches(pattern))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Up to 0.4.0, a file's name had the digits of the default locale, and a restart overlooked any
     * but ASCII digits. A file that does not continue the log was abandoned by such a restart.
     */
    private void adoptLocalizedFiles() throws IOException {
        for (Path path : filesNamed("[\\p{Nd}&&\\D]{12}\\.log")) {
            if (!files.isEmpty() && !continuesLog(path)) {
                continue;
            }
            Path adopted = path;
            if (!isReadOnly) {
                adopted = Files.move(path, LogFile.pathOf(directory, numberOf(path)));
                DurableFile.forceDirectory(directory);
            }
            openFile(adopted, true);
        }
    }

    private boolean continuesLog(Path path) throws IOException {
        long number = numberOf(path);
        try (InputStream file = Files.newInputStream(path)) {
            ByteBuffer header = ByteBuffer.wrap(file.readNBytes(LogFormat.HEADER_BYTES));
            return number == files.getLast().number + 1
                    && LogFormat.nextIndexOf(header, number) == nextIndex();
        }
    }

    private void openFile(Path path, boolean newest) throws IOException {
        long number = numberOf(path);
        boolean isChained = files.isEmpty() || files.getLast().number + 1 == number;
        if (!isChained) {
            throw new LogDamagedException(
                    path,
                    0,
                    "the previous file is missing; the last file before the gap is "
                            + files.getLast().path);
        }
        LogFile.Opened opened = LogFile.open(path, number, newest, isReadOnly);
        if (opened == null) {
            if (!isReadOnly) {
                Files.delete(path);
            }
            return;
        }
        if (files.isEmpty()) {
            firstIndex = opened.nextIndex();
        } else if (opened.nextIndex() != nextIndex()) {
            opened.file().close();
            throw new LogDamagedException(
                    path,
                    0,
                    "the file starts at entry "
                            + opened.nextIndex()
                            + ", but the previous file ends at entry "
                            + (nextIndex() - 1));
        }
        files.addLast(opened.file());
        for (LogFormat.Frame frame : opened.frames()) {
            replay(opened.file(), frame);
        }
    }

    private void replay(LogFile file, LogFormat.Frame frame) throws IOException {
        switch (frame.kind()) {
            case LogFormat.ENTRIES -> {
                if (frame.index() != nextIndex()) {
                    throw new LogDamagedException(
                            file.path,
                            frame.endPosition(),
                            "expected entry " + nextIndex() + ", found " + frame.index());
                }
                frame.entries().forEach(entry -> places.add(new Place(file, entry)));
            }
            case LogFormat.KEEP_TO -> {
                int kept = (int) Math.max(0, frame.index() + 1 - firstIndex);
                if (kept < places.size()) {
                    places.subList(kept, places.size()).clear();
                }
            }
            case LogFormat.BEGIN_AT -> {
                places.clear();
                firstIndex = frame.index();
            }
            default ->
                    throw new LogDamagedException(
                            file.path, frame.endPosition(), "unknown frame kind " + frame.kind());
        }
    }

    private void loadConfigurations(ConfigurationManager configurations) throws IOException {
        for (Place place : places) {
            LogEntry entry = decode(place);
            if (entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION && configurations != null) {
                configurations.add(configurationOf(entry));
            }
        }
    }

    private LogEntry decode(Place place) throws IOException {
        LogEntry entry = codec.decoder().decode(place.file().read(place.entry()));
        if (entry == null) {
            throw new LogDamagedException(
                    place.file().path, place.entry().position(), "an entry cannot be decoded");
        }
        return entry;
    }

    private static ConfigurationEntry configurationOf(LogEntry entry) {
        ConfigurationEntry configuration = new ConfigurationEntry();
        configuration.setId(new LogId(entry.getId().getIndex(), entry.getId().getTerm()));
        configuration.setConf(new Configuration(entry.getPeers(), entry.getLearners()));
        if (entry.getOldPeers() != null) {
            configuration.setOldConf(
                    new Configuration(entry.getOldPeers(), entry.getOldLearners()));
        }
        return configuration;
    }

    private long nextIndex() {
        return firstIndex + places.size();
    }

    private static long numberOf(Path path) {
        return Long.parseLong(path.getFileName().toString().substring(0, 12));
    }

    private void fail(String action, Throwable cause) {
        if (failure == null) {
            failure = cause;
            LOG.log(
                    System.Logger.Level.ERROR,
                    "Cannot " + action + ", so this member is stopping",
                    cause);
            onFailure.accept(cause);
        }
    }

    private void closeQuietly() {
        recent.clear();
        for (LogFile file : files) {
            try {
                if (failure == null && !isReadOnly) {
                    file.trim();
                }
                file.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, "Cannot close {0}: {1}", file.path, e);
            }
        }
        files.clear();
        if (failure == null) {
            failure = new IOException("the Raft log is closed");
        }
    }
}
