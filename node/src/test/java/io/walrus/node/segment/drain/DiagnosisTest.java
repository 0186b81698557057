package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.segment.drain.Report.Flag;
import io.walrus.node.task.SickNodes.Finding;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Which nodes are blamed for a given set of delays. */
final class DiagnosisTest {

    private final Map<Integer, Report> reports = new TreeMap<>();
    private final Set<Integer> draining = new HashSet<>();
    private final Set<Integer> leaseless = new HashSet<>();

    @Test
    void singleLinkIsBlamedOnADrainedEndOrElseNotOnTheMetadataLeader() {
        link(1, 3, Grade.BROKEN);
        assertThat(sickAmong(3)).containsExactly(3);
        flag(3, Flag.METADATA_LEADER);
        assertThat(sickAmong(3)).containsExactly(1);
        draining.add(3);
        assertThat(sickAmong(3)).containsExactly(3);
    }

    @Test
    void secondLinkThatBeginsToFailShowsWhichEndIsSick() {
        link(3, 1, Grade.SLOW);
        link(2, 1, Grade.DOUBTFUL);
        assertThat(sickAmong(3)).containsExactly(1);
    }

    @Test
    void busyNodeExplainsASlowLinkButNotABrokenOne() {
        flag(1, Flag.BUSY);
        link(1, 3, Grade.SLOW);
        assertThat(sickAmong(3)).isEmpty();
        link(3, 1, Grade.BROKEN);
        assertThat(sickAmong(3)).containsExactly(3);
    }

    @Test
    void loadExcusesTheMetadataLeaderOnlyWhileAMajorityHasLeases() {
        flag(1, Flag.BUSY);
        flag(1, Flag.METADATA_LEADER);
        link(2, 1, Grade.SLOW);
        link(3, 1, Grade.SLOW);
        leaseless.add(2);
        assertThat(sickAmong(3)).isEmpty();
        leaseless.add(3);
        assertThat(sickAmong(3)).containsExactly(1);
    }

    @Test
    void busyPeersThatAnswerEachOtherDoNotExplainTwoSlowLinks() {
        flag(1, Flag.BUSY);
        flag(2, Flag.BUSY);
        link(1, 3, Grade.SLOW);
        link(2, 3, Grade.SLOW);
        assertThat(sickAmong(3)).containsExactly(3);
        link(1, 2, Grade.DOUBTFUL);
        assertThat(sickAmong(3)).isEmpty();
    }

    @Test
    void overloadedPeerThatFallsBehindIsNoBetter() {
        link(3, 2, Grade.SLOW);
        link(3, 1, Grade.SLOW);
        flag(2, Flag.BUSY);
        assertThat(sickAmong(3)).containsExactly(3);
        report(2).measured().faults().add(new Report.Fault(2, Report.Kind.PAUSES, Grade.DOUBTFUL));
        assertThat(sickAmong(3)).isEmpty();
    }

    @Test
    void lastingPausesShortenTheVerdictUnlessAPeerPausesToo() {
        late(1, 1, Report.Kind.PAUSES);
        link(2, 1, Grade.DOUBTFUL);
        link(3, 1, Grade.DOUBTFUL);
        assertThat(sickAmong(3)).containsExactly(1);
        report(2).measured().faults().add(new Report.Fault(2, Report.Kind.PAUSES, Grade.DOUBTFUL));
        assertThat(sickAmong(3)).isEmpty();
    }

    @Test
    void onlyAMinorityIsDrainedForAllReasonsTogether() {
        link(1, 5, Grade.BROKEN);
        draining.add(2);
        assertThat(sickAmong(5)).containsExactly(5);
        flag(3, Flag.CANNOT_WRITE);
        assertThat(sickAmong(5)).isEmpty();
    }

    @Test
    void onlyReportsAboutTroubleAreRelayed() {
        assertThat(sickAmong(30)).isEmpty();
        link(7, 20, Grade.SLOW);
        link(8, 31, Grade.BROKEN);

        byte[] sent = Reports.messageOf(report(1), reports, reports.keySet()).encode();

        assertThat(Reports.Message.decode(sent).relayed()).containsExactly(report(7), report(20));
    }

    @Test
    void lateFollowerIsSickUnlessItNearlyKeepsUpWithALoad() {
        reports.put(3, reportOf(3, 1, 1_000_000));
        late(3, 1, Report.Kind.APPENDS);
        reports.put(1, reportOf(1, 1, 800_000));
        assertThat(sickAmong(3)).isEmpty();
        reports.put(1, reportOf(1, 1, 300_000));
        assertThat(sickAmong(3)).containsExactly(1);
    }

    @Test
    void followerIsNotBlamedForLateAppendsWhileASickNodeHoldsUpItsMetadata() {
        for (int node : List.of(1, 2, 3, 5)) {
            report(node).faults().add(new Report.Fault(4, Report.Kind.RAFT, Grade.BROKEN));
        }
        late(1, 3, Report.Kind.APPENDS);
        late(2, 3, Report.Kind.APPENDS);
        assertThat(sickAmong(5)).containsExactly(4);

        report(3).faults().clear();
        assertThat(sickAmong(5)).containsExactly(3, 4);
    }

    @Test
    void leaderIsNotBlamedForLateAppendsWithoutACauseOfItsOwn() {
        reports.put(3, reportOf(3, 1, 50_000));
        reports.put(1, reportOf(1, 1, 300_000));
        late(3, 1, Report.Kind.APPENDS);
        report(3).measured().faults().add(new Report.Fault(2, Report.Kind.APPENDS, Grade.DOUBTFUL));
        assertThat(sickAmong(4)).isEmpty();
        late(3, 3, Report.Kind.PAUSES);
        assertThat(sickAmong(4)).containsExactly(3);
    }

    @Test
    void pausesOnlyNameTheCause() {
        late(1, 1, Report.Kind.PAUSES);
        assertThat(sickAmong(3)).isEmpty();
        link(2, 1, Grade.SLOW);
        link(3, 1, Grade.SLOW);
        assertThat(findingOf(1).map(one -> one.sickness().label())).contains("process_slow");
    }

    @Test
    void starvedProcessIsNotTakenForABrokenLink() {
        link(2, 1, Grade.BROKEN);
        link(3, 1, Grade.BROKEN);
        assertThat(findingOf(1).map(one -> one.sickness().label())).contains("link_broken");
        late(1, 1, Report.Kind.PAUSES);
        assertThat(findingOf(1).map(one -> one.sickness().label())).contains("process_slow");
    }

    @Test
    void loadIsComparedWithThePeersThatAreNotOverloaded() {
        reports.put(1, reportOf(1, 1, 700_000));
        reports.put(2, reportOf(2, 1, 10_000));
        reports.put(3, reportOf(3, 1, 400_000));
        LongSupplier rate = () -> Reports.peersRate(3, reports, Report.Work::sentRate, 0.5);

        assertThat(rate.getAsLong()).isEqualTo(700_000);
        flag(1, Flag.BUSY);
        assertThat(rate.getAsLong()).isEqualTo(10_000);
        flag(2, Flag.BUSY);
        assertThat(rate.getAsLong()).isEqualTo(10_000);
    }

    @Test
    void diskMustBeFourTimesAsSlowAsAMajority() {
        reports.put(1, reportOf(1, 500, 0));
        late(1, 1, Report.Kind.SYNCS);
        assertThat(sickAmong(3)).containsExactly(1);
        reports.put(2, reportOf(2, 200, 0));
        assertThat(sickAmong(3)).isEmpty();
        assertThat(sickAmong(5)).containsExactly(1);
    }

    @Test
    void probesKeepTheFormatOfEarlierReleases() {
        String old =
                """
                {"sender":{"node":1,"boot":1,"sequence":1,\
                "faults":[{"peer":2,"port":"raft","grade":"slow"}],"flags":["BUSY"]}}""";

        var message = Reports.Message.decode(old.getBytes(StandardCharsets.UTF_8));

        assertThat(message.sender().measured()).isEqualTo(Report.Work.UNKNOWN);
        assertThat(new String(message.encode(), StandardCharsets.UTF_8)).isEqualTo(old);
    }

    private void link(int from, int to, Grade grade) {
        report(from).faults().add(new Report.Fault(to, Report.Kind.CLIENT, grade));
    }

    private void flag(int node, Flag flag) {
        report(node).flags().add(flag.name());
    }

    private Report report(int node) {
        return reports.computeIfAbsent(node, id -> reportOf(id, 1, 0));
    }

    private static Report reportOf(int id, long syncMillis, long rate) {
        var work = new Report.Work(new ArrayList<>(), Optional.of(syncMillis), rate, rate, 0, "");
        return new Report(
                id,
                1,
                1,
                new ArrayList<>(),
                new ArrayList<>(),
                "",
                "",
                Optional.of(work),
                Optional.empty());
    }

    private void late(int from, int to, Report.Kind kind) {
        report(from).measured().faults().add(new Report.Fault(to, kind, Grade.SLOW));
    }

    private Optional<Finding> findingOf(int node) {
        Set<Integer> members = reports.keySet();
        var live = new HashSet<>(members);
        live.removeAll(leaseless);
        return new Diagnosis(report(node), reports, members, live, draining)
                .finding(Optional.empty());
    }

    private List<Integer> sickAmong(int count) {
        for (int node = 1; node <= count; node++) {
            report(node);
        }
        return reports.keySet().stream().filter(node -> findingOf(node).isPresent()).toList();
    }
}
