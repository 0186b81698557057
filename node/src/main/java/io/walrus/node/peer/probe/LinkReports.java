package io.walrus.node.peer.probe;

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

/**
 * The latest report of each node. Reports about trouble are relayed, so the two ends of a broken
 * link hear of each other through a third node. In a healthy cluster, a message has only its
 * sender's report.
 *
 * <p>Not thread-safe. It does no I/O, and times come in as arguments.
 */
final class LinkReports {

    /** Long enough to bridge the retransmissions on a lossy link. */
    private static final long CURRENT_MILLIS = 8_000;

    private static final int RELAYED_MAX = 16;

    record Message(LinkReport sender, @OmitEmpty List<LinkReport> relayed) {

        byte[] encode() {
            return JsonText.encode(ReportJson.write(this)).getBytes(StandardCharsets.UTF_8);
        }

        static Message decode(byte[] json) {
            return ReportJson.read(
                    JsonText.parseObject(new String(json, StandardCharsets.UTF_8)), Message.class);
        }
    }

    private record Heard(LinkReport report, long atMillis) {}

    /** An expired report stays here, so that a relayed copy cannot revive it. */
    private final Map<Integer, Heard> byNode = new TreeMap<>();

    void add(Message message, long nowMillis) {
        put(message.sender(), nowMillis);
        message.relayed().stream().filter(this::isNews).forEach(one -> put(one, nowMillis));
    }

    void put(LinkReport report, long nowMillis) {
        byNode.put(report.node(), new Heard(report, nowMillis));
    }

    private boolean isNews(LinkReport report) {
        Heard known = byNode.get(report.node());
        return known == null
                || Comparator.comparingLong(LinkReport::boot)
                                .thenComparingLong(LinkReport::sequence)
                                .compare(report, known.report())
                        > 0;
    }

    /** Returns the members' reports that have not expired, and forgets all other nodes. */
    Map<Integer, LinkReport> current(Set<Integer> members, long nowMillis) {
        byNode.keySet().retainAll(members);
        var current = new TreeMap<Integer, LinkReport>();
        for (Heard heard : byNode.values()) {
            if (nowMillis - heard.atMillis() < CURRENT_MILLIS) {
                current.put(heard.report().node(), heard.report());
            }
        }
        return current;
    }

    /**
     * Relays the reports of unfit nodes, and those of both ends of each bad link to a running node.
     */
    static Message messageOf(LinkReport own, Map<Integer, LinkReport> current, Set<Integer> live) {
        var nodes = new LinkedHashSet<Integer>();
        current.values().stream().filter(LinkReport::isUnfit).forEach(one -> nodes.add(one.node()));
        for (LinkReport report : current.values()) {
            for (LinkReport.Fault fault : report.faults()) {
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
