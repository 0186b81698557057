package io.walrus.node.peer.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.peer.probe.LinkReport.Flag;
import io.walrus.node.peer.probe.RoundTrips.Grade;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which nodes are blamed for a given set of bad links. */
final class LinkDiagnosisTest {

    private final Map<Integer, LinkReport> reports = new TreeMap<>();
    private final Set<Integer> draining = new HashSet<>();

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

        byte[] sent = LinkReports.messageOf(report(1), reports, reports.keySet()).encode();

        assertThat(LinkReports.Message.decode(sent).relayed())
                .containsExactly(report(7), report(20));
    }

    private void link(int from, int to, Grade grade) {
        report(from).faults().add(new LinkReport.Fault(to, LinkReport.Port.CLIENT, grade));
    }

    private void flag(int node, Flag flag) {
        report(node).flags().add(flag.name());
    }

    private LinkReport report(int node) {
        return reports.computeIfAbsent(
                node, id -> new LinkReport(id, 1, 1, new ArrayList<>(), new ArrayList<>(), "", ""));
    }

    private List<Integer> sickAmong(int count) {
        for (int node = 1; node <= count; node++) {
            report(node);
        }
        Set<Integer> members = reports.keySet();
        var diagnosis = new LinkDiagnosis(reports, members, members, draining);
        return members.stream()
                .filter(node -> diagnosis.of(node, Optional.empty()).isPresent())
                .toList();
    }
}
