package io.walrus.node.segment.tiering;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.node.observe.health.LocalFaults;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.directory.RecoveryPlan;
import io.walrus.node.storage.remote.ObjectKey;
import io.walrus.node.storage.remote.Ownership;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.ManualScheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clusters of one node share a directory. Each has its own clock, so any of them can be paused. */
final class ClaimRenewalTest {
    private static final String HOME = "production:1";
    private static final String ELSEWHERE = "staging:1";

    private final Random random = new Random(1);
    private ObjectStore store;
    private ClusterMetadata beforeUpgrade;
    private Cluster original;

    @BeforeEach
    void start(@TempDir Path dir) {
        store = new DirectoryStore(dir);
        var founding = new FakeMetadata();
        founding.apply(new MetadataCommand.FoundCluster("c", 1, 1));
        founding.apply(new TieringCommand.UseObjectStore("store", "own"));
        beforeUpgrade = founding.view();
        founding.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.OWNERSHIP));
        original = new Cluster(founding.view(), HOME);
        run(1, original);
    }

    @Test
    void copyAtAnotherAddressChangesNothingAndDisturbsNobody() {
        Cluster copy = original.copyAt(ELSEWHERE);

        for (int i = 0; i < 8; i++) {
            run(15, copy, original);
            assertThat(copy.canCreate()).isFalse();
            assertThat(copy.canDelete()).isFalse();
            assertThat(original.canDelete()).isTrue();
        }
        assertThat(copy.remote.ownership()).isEqualTo(Ownership.OUTDATED);
    }

    @Test
    void copyAtTheSameAddressStopsAllDeletionsUntilItHasItsOwnName() {
        Cluster copy = original.copyAt(HOME);
        run(100, copy, original);
        assertThat(copy.remote.ownership()).isEqualTo(Ownership.OUTDATED);
        assertThat(original.canCreate()).isTrue();
        assertThat(original.canDelete()).isFalse();

        copy.claim(false);
        run(40, copy, original);

        assertThat(copy.canCreate()).isTrue();
        assertThat(copy.canDelete()).isFalse();
        assertThat(original.canDelete()).isTrue();
    }

    @Test
    void originalThatLostTheRaceStopsEvenAPausedCopy() {
        Cluster copy = original.copyAt(HOME);
        run(70, copy);

        run(40, original);

        assertThat(copy.remote.ownership()).isEqualTo(Ownership.SOLE);
        assertThat(copy.canDelete()).isFalse();
        assertThat(original.canDelete()).isFalse();
    }

    @Test
    void movedClusterUploadsButDeletesOnlyAfterAConfirmation() {
        Cluster moved = original.copyAt(ELSEWHERE);
        run(200, moved);
        assertThat(moved.canCreate()).isTrue();
        assertThat(moved.canDelete()).isFalse();
        assertThat(LocalFaults.storeWarnings(1, moved.metadata.view(), moved.remote))
                .singleElement()
                .asString()
                .contains("walrus store claim");

        moved.claim(true);
        run(1, moved);

        assertThat(moved.canDelete()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void livingClusterObjectsToAnAdoption(boolean hasAdoptedToo) {
        Cluster heir = original.copyAt(ELSEWHERE);
        heir.claim(true);
        if (hasAdoptedToo) {
            original.claim(true);
        }
        run(70, heir, original);
        assertThat(heir.canDelete()).isFalse();
        assertThat(original.canDelete()).isFalse();

        heir.claim(false);
        run(40, heir, original);

        assertThat(heir.remote.ownership()).isEqualTo(Ownership.SOLE);
        assertThat(original.canDelete()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recoveredCopyAdoptsOnlyWhatTheCopyOwned(boolean adoptsAtOnce) {
        Cluster staging = separatedCopy();
        Cluster recovered = staging.recovered(adoptsAtOnce);
        run(1, recovered);

        recovered.claim(true);

        assertAdoptsOnly(recovered, staging);
    }

    @ParameterizedTest
    @ValueSource(strings = {ELSEWHERE, "third:1"})
    void copyThatIsRestoredFromItsDisksAdoptsOnlyWhatItOwned(String address) {
        Cluster staging = separatedCopy();
        Cluster restored = staging.copyAt(address);
        run(address.equals(ELSEWHERE) ? 40 : 0, staging);

        restored.claim(true);

        assertAdoptsOnly(restored, staging);
    }

    @Test
    void recoveryInheritsNothingThatAnEarlierRecoveryOnlyRead() {
        Cluster staging = original.recovered(false);
        run(1, staging);

        Cluster recovered = staging.recovered(false);
        run(1, recovered);
        recovered.claim(true);

        assertAdoptsOnly(recovered, staging);
    }

    @Test
    void recoveryCanBeRepeatedWithAnAdoptionBeforeOtherNodesJoin() {
        Cluster checked = original.recovered(false);
        run(1, checked);

        Cluster recovered = checked.recovered(true);
        run(1, recovered);

        assertThat(recovered.canDelete()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recoveryInheritsWhatTheLostClusterHadAdopted(boolean isByOlderRelease) {
        Cluster heir = separatedCopy();
        heir.claim(true);
        run(1, heir);

        Cluster recovered =
                isByOlderRelease ? heir.recoveredByOlderRelease() : heir.recovered(true);
        run(1, recovered);

        assertThat(recovered.canDelete()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0, true, true",
        "1, 3000, true, true",
        "1, 21000, false, true",
        "1, 21000, true, false",
        "2, 0, true, true",
        "2, 1, true, false"
    })
    void recoveryOfAClusterThatWasInServiceIsNotARepetition(
            int nodes, int claims, boolean uploads, boolean adoptsOriginal) {
        Cluster staging = original.recovered(false);
        for (int id = 2; id <= nodes; id++) {
            staging.apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        for (int number = 1; number <= claims; number++) {
            staging.apply(new TieringCommand.RenewClaim(staging.tiering().owner(), number, "t"));
        }
        if (uploads) {
            staging.beginUpload();
        }

        Cluster recovered = staging.recovered(true);
        run(1, recovered);

        assertThat(recovered.canDelete()).isEqualTo(adoptsOriginal);
    }

    @Test
    void excessAdoptionOfAnOlderReleaseIsWithdrawn() throws IOException {
        original.claim(true);
        run(1, original);
        Cluster staging = separatedCopy();
        String rightful = "own/claims/heir-" + original.tiering().owner();
        run(40, original);
        Cluster recovered = staging.recoveredByOlderRelease();
        String excess = "own/claims/heir-" + recovered.tiering().owner();
        store.create(excess, new byte[1]);

        run(40, recovered);
        assertThat(recovered.canDelete()).isFalse();
        assertThat(claims()).contains(excess);

        recovered.metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.RESILIENCE));
        run(40, recovered);
        assertThat(claims()).contains(rightful).doesNotContain(excess);
        assertAdoptsOnly(recovered, staging);
    }

    @Test
    void copyFromBeforeTheUpgradeStopsToo() {
        var copy = new Cluster(beforeUpgrade, HOME);
        run(1, copy);

        assertThat(copy.remote.ownership()).isEqualTo(Ownership.OUTDATED);
        assertThat(copy.metadata.proposed()).isEmpty();
    }

    @Test
    void forgottenClaimThatArrivesLateIsDeleted() throws IOException {
        String first = claims().get(0);
        run(600, original);

        store.create(first, new byte[1]);
        run(40, original);

        assertThat(original.canDelete()).isTrue();
        assertThat(claims()).hasSize(2).doesNotContain(first);
    }

    @Test
    void claimWithAnUnknownOutcomeIsWrittenBeforeTheNext() throws IOException {
        original.metadata.way(FakeMetadata.Way.REPLY_LOST);
        run(40, original);

        assertThat(original.tiering().claims().number()).isEqualTo(2);
        assertThat(claims()).hasSize(2);
    }

    @Test
    void nodeWithALaggingViewDoesNotObjectToItsOwnCluster() throws IOException {
        original.metadata.applyUnseen(new TieringCommand.RenewClaim("own", 2, "new"));
        store.create("own/claims/2-new", new byte[1]);

        run(40, original);

        assertThat(original.canDelete()).isTrue();
    }

    private Cluster separatedCopy() {
        Cluster copy = original.copyAt(ELSEWHERE);
        copy.claim(false);
        run(1, copy);
        return copy;
    }

    /** The original is stopped at first, so that no objection protects it. */
    private void assertAdoptsOnly(Cluster heir, Cluster lost) {
        run(1, heir);
        assertThat(heir.canDelete()).isFalse();
        run(70, heir, original);
        assertThat(heir.canDeleteBelow(lost.tiering().owner())).isTrue();
        assertThat(original.canDelete()).isTrue();
    }

    private List<String> claims() throws IOException {
        return store.list("own/claims/").stream().map(ObjectStore.Item::key).toList();
    }

    private static void run(int seconds, Cluster... clusters) {
        for (int i = 0; i < seconds; i++) {
            for (Cluster cluster : clusters) {
                cluster.registration.onChange(ViewChange.whole(cluster.metadata.view()));
                cluster.time.advance(1_000);
            }
        }
    }

    private final class Cluster {
        final ManualScheduler time = new ManualScheduler();
        final RemoteStore remote = new RemoteStore();
        final FakeMetadata metadata;
        final StoreRegistration registration;

        Cluster(ClusterMetadata state, String address) {
            metadata = new FakeMetadata(state);
            metadata.apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(1, address, "h", 1, "s", 1, HOME), ""));
            remote.connect(
                    new RemoteStore.Setup(
                            "", location -> store, lane -> Runnable::run, metadata::view, random));
            registration = new StoreRegistration(1, metadata, remote, time);
            tickerOf(registration).start(time, 100);
        }

        Cluster copyAt(String address) {
            return new Cluster(metadata.view(), address);
        }

        Cluster recovered(boolean adopts) {
            return new Cluster(
                    RecoveryPlan.of(metadata.view(), 1, "s", "next", adopts).recovered(),
                    ELSEWHERE);
        }

        /** Until 0.5.0, a recovered cluster's name did not depend on the lost one's adoptions. */
        Cluster recoveredByOlderRelease() {
            var change =
                    new TieringCommand.ChangeOwner(tiering().owner(), remote.randomName(), true);
            return new Cluster(metadata.view().apply(change).next(), ELSEWHERE);
        }

        void beginUpload() {
            var placement = MetadataCommand.Placement.single(1);
            apply(new MetadataCommand.CreateTopic("t", placement));
            TopicMetadata topic = metadata.view().topic("t").orElseThrow();
            var tiered = new TreeMap<>(Map.of(TopicSettings.REMOTE_STORAGE, "true"));
            apply(new PartitionCommand.ChangeSettings("t", topic.id(), tiered, new TreeSet<>()));
            var segment = new SegmentId("t", 1);
            apply(
                    new MetadataCommand.SealReplicated(
                            segment,
                            topic.epoch(),
                            "s",
                            1,
                            CursorPosition.START,
                            Optional.of(placement),
                            topic.lastSegment().copies()));
            var upload = new Tiering.Upload(1, 1, segment, topic.id(), 0);
            apply(new TieringCommand.BeginUpload(tiering().owner() + "/object", upload));
        }

        void apply(MetadataCommand command) {
            assertThat(metadata.apply(command)).isInstanceOf(Outcome.Applied.class);
        }

        Tiering tiering() {
            return metadata.view().tiering().orElseThrow();
        }

        void claim(boolean adopts) {
            assertThat(registration.changeOwner(adopts)).isCompleted();
        }

        boolean canCreate() {
            return succeeds(
                    objects -> {
                        objects.create(tiering().owner() + "/new").close();
                        return true;
                    });
        }

        /** Tries an object that has the original's first name. */
        boolean canDelete() {
            return canDeleteBelow("own");
        }

        boolean canDeleteBelow(String owner) {
            return succeeds(
                    objects -> {
                        objects.delete(new ObjectKey(owner, 1, 1, 1, "0".repeat(16)).toString());
                        return true;
                    });
        }

        private boolean succeeds(RemoteStore.Call<Boolean> call) {
            return TieredNodes.get(
                    remote.call(RemoteStore.Lane.BACKGROUND, call).exceptionally(failure -> false));
        }
    }
}
