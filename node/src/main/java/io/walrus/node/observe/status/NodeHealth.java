package io.walrus.node.observe.status;

import io.walrus.node.task.Sickness;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Whether a node can serve, in one sentence and with its reasons.
 *
 * @param ready true if it takes requests and may write
 * @param problems what stands in the way, each with what to do; empty if ready
 * @param sentence for a person
 */
public record NodeHealth(boolean ready, List<String> problems, String sentence) {

    public NodeHealth {
        problems = List.copyOf(problems);
    }

    /** Decides from what the node knows; no I/O. */
    public static NodeHealth of(NodeStatus node) {
        var problems = new ArrayList<String>();
        if (node.log().failed()) {
            problems.add(
                    "the log has failed because a sync did not succeed, so writes are no longer"
                            + " acknowledged; check the disk and restart the node");
        }
        node.unsureVoters().forEach(reason -> problems.add(reason.clause()));
        if (!node.isServing()) {
            problems.add("the node is starting or stopping and is not serving requests");
        } else if (node.raft().leader() == 0) {
            problems.add(
                    "no metadata leader is known; start the missing nodes or check the network");
        } else if (node.leaseNanosLeft() <= 0) {
            problems.add(
                    "this node has no lease and cannot write, because its heartbeats do not reach"
                            + " the metadata leader");
        } else if (node.sickNodes().own().equals(Optional.of(Sickness.LINK_BROKEN))) {
            problems.add(
                    "a link between this node and others is broken; 'walrus cluster health' shows which");
        }
        return of(node, problems);
    }

    /** The same, but a node that has not caught up since its start is not ready either. */
    public static CompletionStage<NodeHealth> onceCaughtUp(NodeStatus node) {
        NodeHealth health = of(node);
        return health.ready()
                ? node.catchUp()
                        .thenApply(
                                awaited -> awaited.map(what -> behind(node, what)).orElse(health))
                : CompletableFuture.completedStage(health);
    }

    private static NodeHealth behind(NodeStatus node, String awaited) {
        return of(node, List.of("it has not caught up, because " + awaited));
    }

    public static NodeHealth of(NodeStatus node, List<String> problems) {
        return problems.isEmpty()
                ? new NodeHealth(true, problems, readySentence(node))
                : notReady(node.facts().nodeId(), problems);
    }

    public static NodeHealth notReady(int nodeId, List<String> problems) {
        return new NodeHealth(
                false, problems, "Node " + nodeId + " is not ready: " + problems.get(0) + ".");
    }

    private static String readySentence(NodeStatus node) {
        String who = "Node " + node.facts().nodeId();
        int live = node.replicaNodes().size();
        int all = node.view().nodes().size();
        long topics = node.topicCounts().topics();
        return "%s is ready; %s; %d %s%s."
                .formatted(
                        who,
                        live >= all
                                ? all == 1
                                        ? "it is a cluster of one"
                                        : "all " + all + " nodes are up"
                                : (all - live)
                                        + " of "
                                        + all
                                        + (all - live == 1 ? " nodes is down" : " nodes are down"),
                        topics,
                        topics == 1 ? "topic" : "topics",
                        replicas(node.replicaCounts())
                                + disk(node)
                                + node.clockWarning().map(warning -> "; " + warning).orElse(""));
    }

    /** Likewise, as long as there is space. */
    private static String disk(NodeStatus node) {
        return node.diskForecast().map(sentence -> "; " + sentence).orElse("");
    }

    /** Too few of them prevent nothing: the node stays ready. */
    private static String replicas(ReplicaCounts counts) {
        return counts.segments() == 0 ? "" : "; " + ReplicaSentence.tooFew(counts);
    }
}
