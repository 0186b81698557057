package io.walrus.node.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.BootHistory;
import io.walrus.node.storage.directory.FolderCheck.Content;
import io.walrus.node.storage.directory.FolderCheck.Member;
import io.walrus.node.storage.directory.FolderCheck.Verdict;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FolderCheckTest {
    private static final Optional<StoreStamp> NONE = Optional.empty();
    private static final Optional<StoreStamp> OWN = stamp("cluster", 1, "store", 50);
    private static final Member STAMPED = member(OWN);
    private static final Member UNSTAMPED = member(NONE);

    @Test
    void matchingFoldersStart() {
        assertThat(withEntries(STAMPED, OWN)).isEqualTo(Verdict.START);
        assertThat(FolderCheck.ofMember(STAMPED, Content.EMPTY_LOG, OWN)).isEqualTo(Verdict.START);
    }

    @Test
    void crashBetweenTheTwoStampsIsHarmless() {
        assertThat(withEntries(STAMPED, stamp("cluster", 1, "store", 70))).isEqualTo(Verdict.START);
        assertThat(withEntries(UNSTAMPED, OWN)).isEqualTo(Verdict.START);
        assertThat(withEntries(UNSTAMPED, stamp("cluster", 1, "previous store", 99)))
                .isEqualTo(Verdict.START);
    }

    @Test
    void recoveredMemberStartsOnStampsOfTheFormerCluster() {
        Optional<StoreStamp> former = stamp("former cluster", 1, "store", 50);
        assertThat(withEntries(member(former), former)).isEqualTo(Verdict.START);
        assertThat(withEntries(STAMPED, former)).isEqualTo(Verdict.LOG_FOREIGN);
    }

    @Test
    void directoryOfAnEarlierReleaseIsAdoptedUnlessItsLogIsMissing() {
        assertThat(withEntries(UNSTAMPED, NONE)).isEqualTo(Verdict.START);
        assertThat(FolderCheck.ofMember(UNSTAMPED, Content.NOTHING, NONE))
                .isEqualTo(Verdict.LOG_MISSING);
    }

    @Test
    void memberRefusesAMissingOrRecreatedLog() {
        assertThat(FolderCheck.ofMember(STAMPED, Content.NOTHING, OWN))
                .isEqualTo(Verdict.LOG_MISSING);
        assertThat(FolderCheck.ofMember(STAMPED, Content.EMPTY_LOG, NONE))
                .isEqualTo(Verdict.LOG_MISSING);
    }

    @Test
    void memberRefusesAForeignLog() {
        assertThat(
                        List.of(
                                withEntries(STAMPED, NONE),
                                withEntries(STAMPED, stamp("cluster", 1, "other", 50)),
                                withEntries(UNSTAMPED, stamp("cluster", 2, "other", 50)),
                                withEntries(UNSTAMPED, stamp("other", 1, "store", 50))))
                .containsOnly(Verdict.LOG_FOREIGN);
    }

    @Test
    void memberRefusesFoldersOfDifferentAges() {
        assertThat(withEntries(STAMPED, stamp("cluster", 1, "store", 49)))
                .isEqualTo(Verdict.LOG_OLDER);
        assertThat(withEntries(STAMPED, stamp("cluster", 1, "store", 60)))
                .isEqualTo(Verdict.METADATA_OLDER);
    }

    @Test
    void newStoreTakesEntriesOnlyIfItJoinsAndTheyAreItsNodes() {
        assertThat(FolderCheck.ofNewStore(1, true, Content.ENTRIES, OWN))
                .isEqualTo(Verdict.KEEP_LOG);
        assertThat(FolderCheck.ofNewStore(1, false, Content.ENTRIES, OWN))
                .isEqualTo(Verdict.METADATA_MISSING);
        assertThat(FolderCheck.ofNewStore(1, true, Content.ENTRIES, NONE))
                .isEqualTo(Verdict.ORIGIN_UNKNOWN);
        assertThat(FolderCheck.ofNewStore(2, true, Content.ENTRIES, OWN))
                .isEqualTo(Verdict.LOG_FOREIGN);
        assertThat(FolderCheck.ofNewStore(2, false, Content.EMPTY_LOG, OWN))
                .isEqualTo(Verdict.START);
    }

    private static Verdict withEntries(Member member, Optional<StoreStamp> logStamp) {
        return FolderCheck.ofMember(member, Content.ENTRIES, logStamp);
    }

    private static Member member(Optional<StoreStamp> stamp) {
        return new Member("cluster", 1, "store", new BootHistory(50, List.of(70L)), stamp);
    }

    private static Optional<StoreStamp> stamp(String cluster, int node, String store, long boot) {
        return Optional.of(new StoreStamp(cluster, node, store, boot));
    }
}
