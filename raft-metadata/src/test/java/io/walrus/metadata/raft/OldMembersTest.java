package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.raft.transport.FreePort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members of two releases in one cluster: nobody gets a command that it does not understand. */
@Tag("slow")
final class OldMembersTest {

    /** One that the first release cannot read: a node with another name than its address. */
    private static final RegisterNode NEW_COMMAND =
            new RegisterNode(new NodeMetadata(9, "h:9", "h", 1, "s9", 1, "h:8"), "");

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
    void newClusterStartsAtTheLevelOfItsOldestFoundingMember() throws IOException {
        int port = FreePort.free("127.0.0.1");
        RaftMetadata old =
                members.launch(
                        members.options(2)
                                .featureLevel(FeatureLevel.OPERATIONS)
                                .join(List.of("127.0.0.1:" + port)));
        members.start(
                members.options(1)
                        .raftPort(port)
                        .foundsIfAllAreNew(true)
                        .initialFeatureLevel(FeatureLevel.NEWEST));

        Members.await(old.ready());
        assertThat(old.view().featureLevel()).isEqualTo(FeatureLevel.OPERATIONS);
    }

    @Test
    void newClusterStartsAtItsInitialLevelAndARestartDoesNotRaiseIt() {
        RaftMetadata founder =
                members.start(members.options(1).initialFeatureLevel(FeatureLevel.OPERATIONS));
        assertThat(founder.view().featureLevel()).isEqualTo(FeatureLevel.OPERATIONS);

        members.stop(1);
        RaftMetadata restarted =
                members.start(
                        members.options(1)
                                .bootstrap(true)
                                .initialFeatureLevel(FeatureLevel.NEWEST));
        assertThat(restarted.view().featureLevel()).isEqualTo(FeatureLevel.OPERATIONS);
    }

    @Test
    void newCommandWaitsForTheLastMemberToBeUpgraded() {
        members.start(1);
        members.start(old(2));
        RaftMetadata third = members.start(3);

        assertRefused(third, members.address(2));
        assertThat(third.view().featureLevel()).isEqualTo(FeatureLevel.FIRST);
        assertThat(members.leader().status().featureLevels())
                .isEqualTo(Map.of(1, FeatureLevel.NEWEST, 2, 1, 3, FeatureLevel.NEWEST));

        members.stop(2);
        assertRefused(third, members.address(2));
        members.start(2);
        assertThat(Members.await(third.propose(NEW_COMMAND)).isApplied()).isTrue();
        assertThat(third.view().featureLevel()).isEqualTo(2);
    }

    @Test
    void oldLeaderIsNotSentANewCommand() {
        members.start(old(1));
        RaftMetadata second = members.start(2);
        assertThat(Members.leads(members.get(1))).isTrue();

        assertRefused(second, "upgrade it");

        assertThat(Members.await(second.propose(new Barrier())).isApplied()).isTrue();
    }

    @Test
    void oldMemberIsNotLetInAfterANewCommand() {
        RaftMetadata first = members.start(1);
        members.start(2);
        members.start(3);
        Members.await(first.propose(NEW_COMMAND));
        members.stop(3);

        RaftMetadata back = members.launch(old(3));
        RaftMetadata fresh = members.launch(old(4).join(List.of(members.address(1))));

        long before = first.view().version();
        for (int i = 0; i < 10; i++) {
            assertThat(Members.await(first.propose(new Barrier())).isApplied()).isTrue();
        }
        assertThat(first.view().version()).isGreaterThan(before);
        assertThat(back.ready().toCompletableFuture()).isNotDone();
        assertThat(fresh.ready().toCompletableFuture()).isNotDone();
        assertThat(first.view().node(4)).isEmpty();
    }

    @Test
    void levelOutlivesSnapshotAndRestart() {
        RaftMetadata node = members.start(1);
        Members.await(node.propose(NEW_COMMAND));
        Members.await(node.snapshot());
        members.stop(1);
        assertThat(members.start(1).view().featureLevel()).isEqualTo(2);
    }

    /** Members of the first release would look for it where it was. */
    @Test
    void movedNodeWaitsForTheLastMemberToBeUpgraded() throws IOException {
        members.start(1);
        members.start(old(2));
        members.start(3);
        members.stop(3);

        RaftMetadata moved =
                members.launch(members.options(3).raftPort(RaftMetadata.freePort("127.0.0.1")));
        assertRefused(members.get(1), members.address(2));
        assertThat(moved.ready().toCompletableFuture()).isNotDone();

        members.stop(2);
        members.start(2);
        Members.await(moved.ready());
    }

    private RaftMetadataOptions old(int id) {
        return members.options(id).featureLevel(FeatureLevel.FIRST);
    }

    private static void assertRefused(RaftMetadata at, String found) {
        Outcome outcome = Members.await(at.propose(NEW_COMMAND));
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> {
                            assertThat(refused.code()).isEqualTo(RefusalCode.NODE_TOO_OLD);
                            assertThat(refused.code().retryable()).isTrue();
                            assertThat(refused.found()).contains(found);
                        });
    }
}
