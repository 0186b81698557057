package io.walrus.node.segment.drain;

import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import io.walrus.text.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * The latest report of each node. Reports about trouble are relayed, so the two ends of a broken
 * link hear of each other through a third node. Not thread-safe.
 */
final class Reports {

    /** Long enough to bridge the retransmissions on a lossy link. */
    private static final long CURRENT_MILLIS = 8_000;

    private static final int RELAYED_MAX = 16;
    private static final Comparator<Report> BY_AGE =
            Comparator.comparingLong(Report::boot).thenComparingLong(Report::sequence);

    record Message(Report sender, @OmitEmpty List<Report> relayed) {

        byte[] encode() {
            return JsonText.encode(ReportJson.write(this)).getBytes(StandardCharsets.UTF_8);
        }

        static Message decode(byte[] json) {
            return ReportJson.read(
                    JsonText.parseObject(new String(json, StandardCharsets.UTF_8)), Message.class);
        }
    }

    private record Heard(Report report, long atMillis) {}

    /** An expired report stays here, so that a relayed copy cannot revive it. */
    private final Map<Integer, Heard> byNode = new TreeMap<>();

    void add(Message message, long nowMillis) {
        byNode.put(message.sender().node(), new Heard(message.sender(), nowMillis));
        for (Report relayed : message.relayed()) {
            byNode.merge(
                    relayed.node(),
                    new Heard(relayed, nowMillis),
                    (known, heard) -> BY_AGE.compare(relayed, known.report()) > 0 ? heard : known);
        }
    }

    /** Returns the members' reports that have not expired, and forgets all other nodes. */
    Map<Integer, Report> current(Set<Integer> members, long nowMillis) {
        byNode.keySet().retainAll(members);
        var current = new TreeMap<Integer, Report>();
        byNode.values().stream()
                .filter(heard -> nowMillis - heard.atMillis() < CURRENT_MILLIS)
                .forEach(heard -> current.put(heard.report().node(), heard.report()));
        return current;
    }

    /**
     * Returns the rate with which a node compares its own. A peer that is overloaded too does not
     * show what a node can carry, so it is left out. If all are, the lowest rate counts.
     */
    static long peersRate(
            int self,
            Map<Integer, Report> current,
            ToLongFunction<Report.Work> rate,
            double quantile) {
        List<Report> peers = current.values().stream().filter(one -> one.node() != self).toList();
        ToLongFunction<Report> rateOf = one -> rate.applyAsLong(one.measured());
        long[] calm =
                peers.stream()
                        .filter(one -> !one.has(Report.Flag.BUSY))
                        .mapToLong(rateOf)
                        .sorted()
                        .toArray();
        return calm.length == 0
                ? peers.stream().mapToLong(rateOf).min().orElse(0)
                : calm[Math.min(calm.length - 1, (int) (calm.length * quantile))];
    }

    /** Relays the nodes that are not healthy, and both ends of each bad link to a running node. */
    static Message messageOf(Report own, Map<Integer, Report> current, Set<Integer> live) {
        var nodes = new LinkedHashSet<Integer>();
        current.values().stream()
                .filter(one -> one.isUnfit() || one.leadersMax().isPresent())
                .forEach(one -> nodes.add(one.node()));
        for (Report report : current.values()) {
            for (Report.Fault fault : report.faults()) {
                if (live.contains(fault.peer()) || current.containsKey(fault.peer())) {
                    nodes.add(report.node());
                    nodes.add(fault.peer());
                }
            }
        }
        nodes.remove(own.node());
        nodes.retainAll(current.keySet());
        return new Message(own, nodes.stream().limit(RELAYED_MAX).map(current::get).toList());
    }
}
