package io.walrus.node.storage.directory;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import io.walrus.metadata.raft.MetadataStartException;
import io.walrus.metadata.raft.storage.DurableFile;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreFiles;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.node.storage.directory.FolderCheck.Content;
import io.walrus.node.storage.directory.FolderCheck.Member;
import io.walrus.node.storage.directory.FolderCheck.Verdict;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads and writes the stamps of a node's two folders, and explains a refusal of {@link
 * FolderCheck}. Blocking. A refusal is a {@link MetadataStartException}.
 */
public final class DataDirectory {
    private static final String STAMP = "stamp.json";

    /**
     * The log engine of every release refuses unknown files, but ignores a subdirectory with a
     * {@code LOCK} file, which it takes for another log. So the stamp lives in one.
     */
    private static final String OWNER = "owner";

    private final Path log;
    private final Path metadata;
    private final MetadataCodec codec = new MetadataCodec();

    public DataDirectory(Path directory) {
        this.log = directory.resolve("log");
        this.metadata = directory.resolve("metadata");
    }

    public Path metadata() {
        return metadata;
    }

    /**
     * Refuses folders that do not belong together. Changes nothing.
     *
     * @param joins whether the node was given members to join
     * @return the cluster that the node must join, if it is a new store that keeps entries
     */
    public Optional<String> check(int nodeId, boolean joins) throws IOException {
        StoreFiles files = MemberDirectory.filesOf(metadata);
        Optional<Member> member = member(files);
        if (member.isPresent()) {
            check(member.get());
            return Optional.empty();
        }
        boolean isJoining =
                joins
                        || files.rejoin().isPresent()
                        || identityAt(files, StoreIdentity.Stage.JOINING).isPresent();
        Content content = content();
        Optional<StoreStamp> found = content == Content.ENTRIES ? logStamp() : Optional.empty();
        Verdict verdict = FolderCheck.ofNewStore(nodeId, isJoining, content, found);
        if (verdict != Verdict.START && verdict != Verdict.KEEP_LOG) {
            throw refusal(verdict, "node " + nodeId, found);
        }
        return found.map(StoreStamp::clusterId);
    }

    /** Refuses a log that does not belong to that member. */
    void check(Member member) throws IOException {
        Optional<StoreStamp> found = logStamp();
        Verdict verdict = FolderCheck.ofMember(member, content(), found);
        if (verdict != Verdict.START) {
            throw refusal(
                    verdict,
                    describe(member.clusterId(), member.nodeId(), member.storeId()),
                    found);
        }
    }

    /**
     * Repeats {@link #check(int, boolean)} once the log is locked and recovered, since a power cut
     * may have left entries only in its journal. Then stamps the log of an earlier release, so that
     * its origin stays known even if the metadata is set aside.
     */
    public Optional<String> adopt(int nodeId, boolean joins) throws IOException {
        Optional<String> cluster = check(nodeId, joins);
        Optional<Member> member = member(new StoreFiles(metadata));
        if (member.isPresent() && logStamp().isEmpty()) {
            Member own = member.get();
            stampLog(
                    new StoreStamp(
                            own.clusterId(), own.nodeId(), own.storeId(), own.boots().current()));
            return cluster;
        }
        if (member.isEmpty() && cluster.isEmpty()) {
            Files.deleteIfExists(logStampFile());
        }
        syncLogStamp();
        return cluster;
    }

    /** Makes the log's stamp, or its absence, durable, even if a killed process has changed it. */
    void syncLogStamp() throws IOException {
        if (Files.isDirectory(log.resolve(OWNER))) {
            DurableFile.forceDirectory(log.resolve(OWNER));
        }
    }

    /** Stamps both folders. Call it when the node is a member, before it writes to its log. */
    public void stamp(StoreStamp stamp) throws IOException {
        stampLog(stamp);
        stampMetadata(metadata, stamp);
    }

    void stampMetadata(Path directory, StoreStamp stamp) throws IOException {
        DurableFile.replace(directory.resolve(STAMP), codec.encode("stamp", stamp));
    }

    private void stampLog(StoreStamp stamp) throws IOException {
        Path owner = Files.createDirectories(log.resolve(OWNER));
        if (!Files.exists(owner.resolve(LogLayout.LOCK))) {
            Files.createFile(owner.resolve(LogLayout.LOCK));
        }
        DurableFile.forceDirectory(owner);
        DurableFile.forceDirectory(log);
        DurableFile.replace(logStampFile(), codec.encode("stamp", stamp));
    }

    Optional<Member> member(StoreFiles files) throws IOException {
        Optional<StoreIdentity> identity = identityAt(files, StoreIdentity.Stage.MEMBER);
        if (identity.isEmpty()) {
            return Optional.empty();
        }
        StoreIdentity own = identity.get();
        Optional<StoreStamp> stamp = read(metadata.resolve(STAMP), logStampFile());
        return Optional.of(
                new Member(own.clusterId(), own.nodeId(), own.storeId(), files.boots(own), stamp));
    }

    private static Optional<StoreIdentity> identityAt(StoreFiles files, StoreIdentity.Stage stage) {
        return files.identity().filter(identity -> identity.stage() == stage);
    }

    Optional<StoreStamp> logStamp() throws IOException {
        return read(logStampFile(), metadata.resolve(STAMP));
    }

    private Path logStampFile() {
        return log.resolve(OWNER).resolve(STAMP);
    }

    private Optional<StoreStamp> read(Path file, Path twin) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            return Optional.of(codec.decode("stamp", StoreStamp.class, Files.readAllBytes(file)));
        } catch (MetadataFormatException e) {
            throw new MetadataStartException(
                    "%s: %s. If the file is damaged and both folders are this node's, copy %s over it"
                            .formatted(file, e.getMessage(), twin),
                    e);
        }
    }

    private Content content() throws IOException {
        Path streams = log.resolve(LogLayout.STREAMS);
        if (Files.isDirectory(streams)) {
            try (Stream<Path> directories = Files.list(streams)) {
                if (directories.findAny().isPresent()) {
                    return Content.ENTRIES;
                }
            }
        }
        return Files.exists(log.resolve(LogLayout.CATALOG)) ? Content.EMPTY_LOG : Content.NOTHING;
    }

    private MetadataStartException refusal(
            Verdict verdict, String self, Optional<StoreStamp> stamp) {
        String found =
                stamp.map(by -> "the log of " + describe(by.clusterId(), by.nodeId(), by.storeId()))
                        .orElse("a log without a stamp");
        String keepLog =
                "move %s elsewhere and start with --join HOST:RAFTPORT to join with a new store id and keep the entries"
                        .formatted(metadata);
        String startEmpty =
                "start with an empty data directory and --join HOST:RAFTPORT to join with a new store id";
        String text =
                switch (verdict) {
                    case LOG_MISSING ->
                            "expected the log of %s in %s, but it is missing or empty. Mount its disk. If the log is lost, %s"
                                    .formatted(self, log, startEmpty);
                    case LOG_FOREIGN ->
                            "expected the log of %s in %s, found %s. Check --node-id and which disk is mounted there, or %s"
                                    .formatted(self, log, found, startEmpty);
                    case LOG_OLDER ->
                            "%s is an older copy than %s, so it may lack entries. Restore both folders from the same backup, or %s"
                                    .formatted(log, metadata, keepLog);
                    case METADATA_OLDER ->
                            "%s is an older copy than %s, so it may not account for all entries. Restore both folders from the same backup, or %s"
                                    .formatted(metadata, log, keepLog);
                    case METADATA_MISSING ->
                            "expected a member's metadata in %s, because %s holds entries (%s), but found none. A new cluster would delete these entries. Mount or restore the metadata; if most nodes are lost permanently, then run 'walrus node recover'. If the cluster is still running, %s. To create a new cluster, use an empty data directory"
                                    .formatted(
                                            metadata,
                                            log,
                                            found,
                                            stamp.isPresent()
                                                    ? "start with --join HOST:RAFTPORT"
                                                    : startEmpty);
                    case ORIGIN_UNKNOWN ->
                            "expected an empty log or one with a stamp in %s, found entries of an unknown cluster. Mount or restore %s, or %s"
                                    .formatted(log, metadata, startEmpty);
                    case START, KEEP_LOG -> throw new IllegalArgumentException(verdict.name());
                };
        return new MetadataStartException(text + ". Nothing was changed");
    }

    private static String describe(String clusterId, int nodeId, String storeId) {
        return "node %d, store %s, of cluster %s".formatted(nodeId, storeId, clusterId);
    }
}
