package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.MetadataCommand.RestoreSegment;
import io.walrus.metadata.MetadataCommand.RetireNode;
import io.walrus.metadata.Tiering.Garbage;
import io.walrus.metadata.TieringCommand.AbandonUploads;
import io.walrus.metadata.TieringCommand.ForgetObjects;
import io.walrus.metadata.TieringCommand.MarkCopy;
import io.walrus.metadata.TieringCommand.MarkManifestLost;
import io.walrus.metadata.TieringCommand.Offload;
import io.walrus.metadata.TieringCommand.RevokeUploads;
import io.walrus.metadata.TieringCommand.UseObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class TieringCommandsTest {
    private static final SegmentId FIRST = new SegmentId("a", 1);
    private static final SegmentId OTHER = new SegmentId("a@1", 1);
    private static final String KEY = "o/1";

    private final TieredState state = new TieredState();
    private final long id = state.topic("a").id();

    @BeforeEach
    void uploadTheFirstSegment() {
        state.apply(state.roll("a", 2), state.roll("a@1", 2));
        upload(FIRST, KEY);
    }

    @Test
    void abandoningAfterAnUnknownOutcomeSparesAPublishedObject() {
        state.apply(state.begin(OTHER, "o/2"), new AbandonUploads(List.of(KEY, "o/2")));

        assertThat(state.tiering().garbage()).isEqualTo(Map.of("o/2", Garbage.ABANDONED));
        assertRefused(TieredState.publish(OTHER, "o/2"), state.begin(OTHER, "o/2"));
    }

    @Test
    void revokedUploadIsNeitherPublishedNorForgotten() {
        List<String> keys = List.of(KEY, "o/2");
        state.apply(state.begin(OTHER, "o/2"), new RevokeUploads(keys), new ForgetObjects(keys));

        assertRefused(TieredState.publish(OTHER, "o/2"), state.begin(OTHER, "o/2"));
        assertThat(state.tiering().revoked()).containsOnlyKeys("o/2");
        assertThat(state.tiering().inheritedBy("p", true).garbage()).containsOnlyKeys("o/2");
    }

    @Test
    void uploadOfADeletedTopicIsNotPublishedForItsSuccessor() {
        state.apply(state.begin(OTHER, "o/2"), new DeleteTopic("a", id), TieredState.create());
        state.apply(state.roll("a@1", 2));

        assertRefused(TieredState.publish(OTHER, "o/2"));
        upload(OTHER, "o/3");
    }

    @Test
    void segmentHasOneUploadUnderTheClustersOwner() {
        assertRefused(
                state.begin(FIRST, "o/2"),
                state.begin(OTHER, "other/2"),
                state.begin(new SegmentId("a", 2), "o/2"));
        state.apply(state.begin(OTHER, "o/2"));

        assertRefused(
                state.begin(OTHER, "o/3"),
                new Offload(OTHER, "o/2"),
                new UseObjectStore("/elsewhere", "p"));
    }

    @Test
    void replicaReturnsOnlyToRescueAMissingObject() {
        var restore = new RestoreSegment(FIRST, id, state.replica(1));
        state.apply(new Offload(FIRST, KEY));
        assertRefused(restore, new ChangeReplica(FIRST, id, state.replica(2), true));

        state.apply(new MarkCopy(FIRST, KEY, true), restore);
        assertRefused(new Offload(FIRST, KEY));
        upload(FIRST, "o/2");

        assertThat(state.row(FIRST).holders(state.view)).containsExactly(1);
        assertThat(state.tiering().garbage()).isEqualTo(Map.of(KEY, Garbage.EXPIRED));
    }

    @Test
    void uploadedSegmentThatLosesItsHoldersIsOffloaded() {
        upload(OTHER, "o/2");

        state.apply(new RetireNode(1, "s1"));
        assertThat(state.row(FIRST).isOffloaded()).isTrue();
        assertThat(state.row(FIRST).isLost(state.view)).isFalse();
        assertThat(state.row(OTHER).isOffloaded()).isFalse();

        state.apply(state.join(3, "new"));
        assertThat(state.row(OTHER).isOffloaded()).isTrue();
    }

    @Test
    void givenUpSegmentReturnsWithItsObject() {
        state.apply(new Offload(FIRST, KEY), new GiveUpSegment(FIRST, id, true));
        assertThat(state.row(FIRST).isGivenUp()).isFalse();
        state.apply(new MarkCopy(FIRST, KEY, true), new GiveUpSegment(FIRST, id, true));
        assertThat(state.row(FIRST).isGivenUp()).isTrue();

        state.apply(new MarkCopy(FIRST, KEY, false));

        assertThat(state.row(FIRST).isLost(state.view)).isFalse();
        assertThat(state.tiering().garbage()).isEmpty();
    }

    @Test
    void foldedSegmentIsGivenUpOnlyIfItsManifestIsLost() {
        var manifest = new RemoteCopy(KEY, true, 300, 40, 7, 2_000, List.of(), false);
        state.view =
                state.view.withTopic(
                        SegmentCommands.replaced(
                                state.topic("a"),
                                state.row(FIRST).withRemote(manifest).withoutReplicas()));

        state.apply(new MarkCopy(FIRST, KEY, true), new GiveUpSegment(FIRST, id, true));
        assertThat(state.row(FIRST).isGivenUp()).isFalse();

        state.apply(
                new MarkManifestLost(FIRST, KEY),
                new MarkCopy(FIRST, KEY, true),
                new GiveUpSegment(FIRST, id, true));
        assertThat(state.row(FIRST).isGivenUp()).isTrue();

        state.apply(new DeleteTopic("a", id));
        assertThat(state.tiering().garbage()).isEqualTo(Map.of(KEY, Garbage.EXPIRED_WITH_PIECES));
    }

    @Test
    void mergeAndUploadExcludeEachOther() {
        assertRefused(state.merge(FIRST));

        state.apply(state.begin(OTHER, "o/2"), state.merge(OTHER));
        assertRefused(TieredState.publish(OTHER, "o/2"));
    }

    @Test
    void compactionWaitsUntilNoPartitionHasAnObject() {
        upload(OTHER, "o/2");
        MetadataCommand compact = state.set(TopicSettings.CLEANUP_POLICY, "compact");
        state.apply(
                state.set(TopicSettings.REMOTE_STORAGE, "false"),
                state.removeBefore(new SegmentId("a", 2)));
        assertRefused(compact, new Offload(OTHER, "o/2"));

        state.apply(state.removeBefore(new SegmentId("a@1", 2)), compact);
    }

    @Test
    void restoreCannotNameAnObject() {
        TopicMetadata partition = state.topic("a");
        state.apply(
                new DeleteTopic("a", id),
                new OperationsCommand.BeginRestore("b", 100, 0, 1, RetentionRule.EVERYTHING));

        assertThat(
                        state.view
                                .refusalOf(new OperationsCommand.StagePartition("b", partition))
                                .toString())
                .contains("object store");
    }

    @Test
    void onlyDeletionsOfGarbageAreRecordedAndTheySurviveANewOwner() throws IOException {

        GoldenCommands.assertMatch(
                "deletions-level-12.jsonl",
                state.view,
                List.of(
                        new MetadataCommand.DeleteTopic("a", id),
                        new TieringCommand.BeginDeletion(List.of(KEY, "o/unknown")),
                        new TieringCommand.ChangeOwner("o", "p", true)));
    }

    @Test
    void formerOwnersGarbageIsKeptUntilItIsAdopted() {
        state.apply(state.begin(OTHER, "o/2"), state.removeBefore(new SegmentId("a", 2)));
        var forget = new ForgetObjects(List.of(KEY, "o/2"));

        state.view = state.view.withTiering(state.tiering().inheritedBy("p", false));
        state.apply(forget);
        assertThat(state.tiering().garbage()).containsOnlyKeys(KEY, "o/2");

        state.view = state.view.withTiering(state.tiering().inheritedBy("q", true));
        state.apply(forget);
        assertThat(state.tiering().garbage()).isEmpty();
        assertRefused(state.begin(OTHER, "o/3"));
    }

    @Test
    void formatMatchesTheGoldenFile() throws IOException {
        GoldenCommands.assertMatch(
                "tiering-level-10.jsonl",
                state.view.withTiering(state.tiering().inheritedBy("p", true)),
                List.of(
                        new UseObjectStore("/store", "p"),
                        new Offload(FIRST, KEY),
                        state.begin(OTHER, "p/2"),
                        new AbandonUploads(List.of("p/2")),
                        new ForgetObjects(List.of("p/0")),
                        state.begin(OTHER, "p/3"),
                        TieredState.publish(OTHER, "p/3"),
                        new MarkCopy(OTHER, "p/3", true),
                        new MarkManifestLost(OTHER, "p/3"),
                        state.begin(OTHER, "p/4"),
                        new RevokeUploads(List.of("p/4")),
                        state.begin(OTHER, "p/5")));
    }

    private void upload(SegmentId segment, String key) {
        state.apply(state.begin(segment, key), TieredState.publish(segment, key));
    }

    private void assertRefused(MetadataCommand... commands) {
        assertThat(commands).allMatch(command -> state.view.refusalOf(command).isPresent());
    }
}
