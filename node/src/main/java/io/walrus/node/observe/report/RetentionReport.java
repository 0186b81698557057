package io.walrus.node.observe.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;

/** What STATE tells of a topic's retention. */
final class RetentionReport {

    private RetentionReport() {}

    /** The rule, where the topic begins, and how many entries the last removed segments had. */
    static void addTo(ObjectNode state, ClusterMetadata view, TopicMetadata topic) {
        state.put("retention", view.retentionOf(topic).word());
        state.put("retention_of", view.limitsApplyTo(topic) ? "cluster" : "topic");
        int first = topic.firstSegment().number();
        state.put("first_segment", first);
        if (topic.removedHoles() > 0) {
            state.put("removed_holes", topic.removedHoles());
        }
        ObjectNode removed = state.putObject("removed_segments");
        for (int number = first - topic.removedCounts().size(); number < first; number++) {
            removed.put(Integer.toString(number), topic.removedCount(number).orElseThrow());
        }
    }
}
