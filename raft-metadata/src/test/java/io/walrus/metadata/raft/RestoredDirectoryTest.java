package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.lease.LeaseHolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that is started on an old copy of its directory never acts as the same store. */
@Tag("slow")
final class RestoredDirectoryTest {
    @TempDir Path directory;
    private Members members;

    @BeforeEach
    void open() {
        members = new Members(directory);
    }

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void backupRejoinsARunningClusterAsANewStore() throws IOException {
        startThree();
        members.stop(3);
        Path backup = copyOf(3);
        LeaseHolder original = members.start(3).holder();
        createTopic("later");
        members.stop(3);

        assertRecognised(members.options(3).dataDir(backup).join(List.of()), "a later start");
        RaftMetadata rejoined = members.start(members.options(3).dataDir(backup).join(List.of()));

        assertThat(rejoined.holder().storeId()).isNotEqualTo(original.storeId());
        assertThat(rejoined.view().topic("later")).isPresent();
        assertThat(backup.resolve("set-aside/1/identity.json"))
                .content()
                .contains(original.storeId());
        assertThat(backup.resolve("rejoin.json")).doesNotExist();
    }

    /** The healthy member has no leader, so the later boot is only in its unapplied Raft log. */
    @Test
    void backupMakesNoMajorityWithOneHealthyMember() throws IOException {
        startThree();
        members.stop(3);
        Path backup = copyOf(3);
        LeaseHolder original = members.start(3).holder();
        createTopic("later");
        List.of(3, 2, 1).forEach(members::stop);
        Files.delete(members.options(1).dataDir().resolve("members.json"));

        RaftMetadata healthy = members.launch(members.options(1));
        assertRecognised(members.options(3).dataDir(backup), "a later start");
        assertThat(healthy.status().leader()).isZero();

        RaftMetadata rejoined = members.launch(members.options(3).dataDir(backup));
        members.start(2);
        Members.await(rejoined.ready());
        assertThat(rejoined.holder().storeId()).isNotEqualTo(original.storeId());
    }

    @Test
    void copyOfARunningMemberIsRecognisedByItsShorterRaftLog() throws IOException {
        startThree();
        Path snapshot = copyOf(3);
        // With node 2 down, a change is committed only when node 3 has confirmed it.
        members.stop(2);
        createTopic("later");
        createTopic("latest");
        members.start(2);
        members.stop(3);

        assertRecognised(members.options(3).dataDir(snapshot), "which the directory lacks");
    }

    @Test
    void backupFromBeforeTheOthersJoinedDoesNotServeAlone() throws IOException {
        members.start(1);
        members.stop(1);
        Path backup = copyOf(1);
        startThree();
        members.stop(1);

        assertRecognised(members.options(1).dataDir(backup), "a later start");
    }

    @Test
    void allMembersStartFromOneConsistentBackup() throws IOException {
        startThree();
        createTopic("earlier");
        List<LeaseHolder> stores = members.all().stream().map(RaftMetadata::holder).toList();
        List.of(1, 2, 3).forEach(members::stop);
        List<Path> backups = List.of(copyOf(1), copyOf(2), copyOf(3));
        List.of(1, 2, 3).forEach(id -> members.launch(members.options(id)));
        members.all().forEach(member -> Members.await(member.ready()));
        List.of(1, 2, 3).forEach(members::stop);

        for (int id = 1; id <= 3; id++) {
            members.launch(members.options(id).dataDir(backups.get(id - 1)));
        }

        for (LeaseHolder store : stores) {
            RaftMetadata restored = members.get(store.nodeId());
            Members.await(restored.ready());
            assertThat(restored.holder().storeId()).isEqualTo(store.storeId());
            assertThat(restored.view().topic("earlier")).isPresent();
        }
    }

    private void assertRecognised(RaftMetadataOptions options, String evidence) {
        RaftMetadata restored = members.launch(options);
        Throwable why = Members.await(restored.ready().handle((ready, failure) -> failure));
        assertThat(why)
                .hasCauseInstanceOf(OutdatedDirectoryException.class)
                .hasMessageContaining(evidence);
        members.stop(options.nodeId());
    }

    private void startThree() {
        List.of(1, 2, 3).forEach(members::start);
    }

    private void createTopic(String name) {
        CreateTopic create = new CreateTopic(name, Placement.single(1));
        Members.eventually(() -> Members.await(members.get(1).propose(create)).isApplied());
    }

    private Path copyOf(int id) throws IOException {
        Path from = members.options(id).dataDir();
        Path to = directory.resolve("copy-" + id);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(path -> !path.toString().endsWith(".new")).toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
        return to;
    }
}
