package io.walrus.node.segment.drain;

import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.segment.drain.Report.Kind;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Diagnoses the peers whose processes hardly run. Such a node needs seconds for each step of its
 * own drain, so the metadata leader does not wait for it. Not thread-safe.
 */
final class StarvedPeers {

    private record Suspicion(Finding finding, long sinceMillis) {}

    private Map<Integer, Suspicion> suspicions = Map.of();

    /** Returns the peers that have been suspect for as long as a node waits before it drains. */
    Set<Integer> update(
            Collection<Report> peers, Function<Report, Diagnosis> diagnosisOf, long nowMillis) {
        var next = new HashMap<Integer, Suspicion>();
        for (Report peer : peers) {
            if (peer.gradeOf(Kind.PAUSES) == Grade.SLOW) {
                Optional<Suspicion> before = Optional.ofNullable(suspicions.get(peer.node()));
                long since = before.map(Suspicion::sinceMillis).orElse(nowMillis);
                diagnosisOf
                        .apply(peer)
                        .finding(before.map(Suspicion::finding).or(peer::finding))
                        .filter(found -> found.sickness() == Sickness.PROCESS_SLOW)
                        .ifPresent(found -> next.put(peer.node(), new Suspicion(found, since)));
            }
        }
        suspicions = next;
        var starved = new TreeSet<Integer>();
        next.forEach(
                (node, suspicion) -> {
                    if (nowMillis - suspicion.sinceMillis() >= DrainPolicy.SUSPECT_MILLIS) {
                        starved.add(node);
                    }
                });
        return starved;
    }
}
