package io.walrus.node.segment.drain;

import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Diagnoses the peers whose processes hardly run. Such a node needs seconds for each step of its
 * own drain, so the metadata leader does not wait for it. Every node keeps track, so that a new
 * metadata leader can act at once on its starved predecessor. Not thread-safe.
 */
final class StarvedPeers {

    /** Only a suspicion that has lasted is a verdict, which takes less evidence to keep. */
    private record Suspicion(long sinceMillis, Optional<Finding> verdict) {}

    private Map<Integer, Suspicion> suspicions = Map.of();

    /** Returns the peers that have been suspect for as long as a node waits before it drains. */
    Set<Integer> update(
            Collection<Report> peers, Function<Report, Diagnosis> diagnosisOf, long nowMillis) {
        var next = new HashMap<Integer, Suspicion>();
        for (Report peer : peers) {
            if (peer.isPausing()) {
                Optional<Suspicion> before = Optional.ofNullable(suspicions.get(peer.node()));
                long since = before.map(Suspicion::sinceMillis).orElse(nowMillis);
                diagnosisOf
                        .apply(peer)
                        .finding(before.flatMap(Suspicion::verdict).or(peer::finding))
                        .filter(found -> found.sickness() == Sickness.PROCESS_SLOW)
                        .ifPresent(found -> next.put(peer.node(), at(found, since, nowMillis)));
            }
        }
        suspicions = next;
        return next.entrySet().stream()
                .filter(one -> one.getValue().verdict().isPresent())
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static Suspicion at(Finding found, long sinceMillis, long nowMillis) {
        boolean hasLasted = nowMillis - sinceMillis >= DrainPolicy.SUSPECT_MILLIS;
        return new Suspicion(sinceMillis, hasLasted ? Optional.of(found) : Optional.empty());
    }
}
