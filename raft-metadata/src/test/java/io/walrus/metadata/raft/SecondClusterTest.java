package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.raft.membership.ForeignClusterGuard;
import io.walrus.metadata.raft.membership.ForeignClusterGuard.Verdict;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.storage.StoreIdentity.Stage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A first node that lost its directory, and is started as it was the first time: to found. */
@Tag("slow")
final class SecondClusterTest {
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
    void aWipedFounderIsCalledByItsMembersAndJoinsThemAfterwards() throws IOException {
        startThree();
        members.stop(1);
        members.wipe(1);

        assertIsSecond(members.endOf(founding()));
        members.stop(1);
        assertThat(filesOf(1)).containsExactly("lock");

        RaftMetadata joined = members.start(1);
        assertThat(joined.view().clusterId()).isEqualTo(members.get(2).view().clusterId());
        assertThat(joined.view().nodes()).hasSize(3);
    }

    /** It is told by members without a leader, too: one of three can have none. */
    @Test
    void aFounderThatIsAloneEndsWhenItsMembersComeBackLater() throws IOException {
        startThree();
        RaftMetadataOptions second = members.options(2);
        members.stop(3);
        members.stop(2);
        members.stop(1);
        members.wipe(1);
        RaftMetadata founder = members.start(founding());

        members.launch(second);

        assertThatThrownBy(() -> Members.await(founder.failure())).satisfies(this::assertIsSecond);
        members.stop(1);
        assertThat(filesOf(1)).containsExactly("lock");
    }

    @Test
    void aFounderThatHasATopicGoesOnWhateverForeignMembersTakeItFor() {
        startThree();
        RaftMetadataOptions second = members.options(2);
        RaftMetadataOptions third = members.options(3);
        members.stop(3);
        members.stop(2);
        members.stop(1);
        members.wipe(1);
        RaftMetadata founder = members.start(founding());
        Members.await(founder.propose(new CreateTopic("logs", Placement.single(1))));

        members.launch(second);
        members.start(third);

        Outcome outcome = Members.await(founder.propose(new Barrier()));
        assertThat(outcome).isInstanceOf(Outcome.Applied.class);
        assertThat(founder.failure().toCompletableFuture()).isNotDone();
    }

    @Test
    void aFounderThatWasStoppedBeforeItWasReadyMayJoin() {
        members.start(1);
        RaftMetadataOptions joining = members.options(2);
        MemberDirectory half = MemberDirectory.open(joining.dataDir());
        half.save(new StoreIdentity("half", "s", 2, "127.0.0.1:1", Stage.FOUNDING, 1));
        half.close();

        assertThat(members.start(joining).view().clusterId())
                .isEqualTo(members.get(1).view().clusterId());
    }

    @Test
    void onlyAClusterThatPromisedNothingEnds() {
        ClusterMetadata empty = ClusterMetadata.EMPTY;
        assertThat(ForeignClusterGuard.verdict(Stage.FOUNDING, false, empty, Set.of()))
                .isEqualTo(Verdict.END);
        assertThat(ForeignClusterGuard.verdict(Stage.MEMBER, true, empty, Set.of("h:1")))
                .isEqualTo(Verdict.END);
        assertThat(ForeignClusterGuard.verdict(Stage.MEMBER, true, empty, Set.of("h:1", "h:2")))
                .isEqualTo(Verdict.GO_ON);
    }

    @Test
    void whoDoesNotKnowYetWhatItHoldsDecidesNothing() {
        ClusterMetadata empty = ClusterMetadata.EMPTY;
        assertThat(ForeignClusterGuard.verdict(Stage.MEMBER, false, empty, Set.of()))
                .isEqualTo(Verdict.WAIT);
        assertThat(ForeignClusterGuard.verdict(Stage.JOINING, false, empty, Set.of()))
                .isEqualTo(Verdict.WAIT);
    }

    private void startThree() {
        for (int id = 1; id <= 3; id++) {
            members.start(id);
        }
    }

    private RaftMetadataOptions founding() {
        return members.options(1).join(List.of()).bootstrap(true);
    }

    private List<String> filesOf(int id) throws IOException {
        try (Stream<Path> files = Files.list(members.options(id).dataDir())) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    private void assertIsSecond(Throwable why) {
        assertThat(why)
                .rootCause()
                .isInstanceOfSatisfying(
                        SecondClusterException.class,
                        second ->
                                assertThat(second.memberAddress())
                                        .isIn(members.address(2), members.address(3)));
    }
}
