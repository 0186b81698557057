package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.task.MaintainedPart;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tells its listener which leaders have just lost a segment to other nodes. It is not thread-safe,
 * and relies on changes arriving one at a time.
 */
public final class ReplacedLeaders implements MaintainedPart {

    /**
     * A leader that has been replaced.
     *
     * @param boot the run of that node in which it led the segment
     */
    public record Leader(int node, long boot) {}

    private final Consumer<Leader> listener;
    private ClusterMetadata followed = ClusterMetadata.EMPTY;

    /** The listener hears of a leader at most once for each change, and must not block. */
    public ReplacedLeaders(Consumer<Leader> listener) {
        this.listener = listener;
    }

    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata before = followed;
        followed = change.view();
        Set<String> topics = change.topics().orElse(before.topics().keySet());
        List<Leader> replaced =
                topics.stream()
                        .flatMap(topic -> lostSince(before, change.view(), topic).stream())
                        .map(lost -> new Leader(lost.leaderNode(), lost.leaderBoot()))
                        .distinct()
                        .toList();
        replaced.forEach(listener);
    }

    /** A sweep repeats the last view, so it cannot show a takeover. */
    @Override
    public void onSweep(ViewChange topics) {}

    /** Only the change counts, because a segment may wait for its seal for a long time. */
    private static Optional<SegmentMetadata> lostSince(
            ClusterMetadata before, ClusterMetadata view, String topic) {
        return before.topic(topic)
                .flatMap(TopicMetadata::openSegment)
                .flatMap(open -> view.segment(new SegmentId(topic, open.number())))
                .filter(one -> one.state() == SegmentState.SEALING && !one.isLeaderLost(view))
                .filter(one -> leaderOf(view, topic) != one.leaderNode());
    }

    private static int leaderOf(ClusterMetadata view, String topic) {
        return view.topic(topic).orElseThrow().lastSegment().leaderNode();
    }
}
