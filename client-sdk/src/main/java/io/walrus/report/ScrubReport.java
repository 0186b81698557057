package io.walrus.report;

import java.util.List;
import java.util.Optional;

/** The reply to SCRUB, which has a row for each member of the cluster. */
public record ScrubReport(List<Node> nodes) {

    /**
     * The scrubs of one node.
     *
     * @param problem why the node has not answered, in which case the remaining values are empty
     * @param intervalMillis the time between two passes; 0 if they start only on request
     * @param isOverdue whether no pass has finished for two intervals
     * @param running the pass in progress
     * @param last the last full pass
     */
    public record Node(
            int id,
            Optional<String> problem,
            long intervalMillis,
            boolean isOverdue,
            Optional<Pass> running,
            Optional<Pass> last) {

        /** Returns the row of a node that has not answered. */
        public static Node unknown(int id, String problem) {
            return new Node(id, Optional.of(problem), 0, false, Optional.empty(), Optional.empty());
        }

        /** Returns the pass in progress, or else the last one. */
        public Optional<Pass> latest() {
            return running.or(() -> last);
        }
    }

    /**
     * One pass over the segments of a node.
     *
     * @param ageMillis the time since it finished, or since it started if it is running
     * @param segments the number of segments that it has checked
     * @param totalSegments the number that it has to check, which is an estimate while it runs
     * @param bytes the amount of stored data that it has read
     * @param lastDamaged names the last of the damaged segments; empty if there is none
     */
    public record Pass(
            long ageMillis,
            long segments,
            long totalSegments,
            long bytes,
            long damagedSegments,
            String lastDamaged) {}
}
