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
     * @param store the scrub of the object store, if this node is the one that does it
     */
    public record Node(
            int id,
            Optional<String> problem,
            long intervalMillis,
            boolean isOverdue,
            Optional<Pass> running,
            Optional<Pass> last,
            Optional<Store> store) {

        /** Creates the row of a node that does not scrub the object store. */
        public Node(
                int id,
                Optional<String> problem,
                long intervalMillis,
                boolean isOverdue,
                Optional<Pass> running,
                Optional<Pass> last) {
            this(id, problem, intervalMillis, isOverdue, running, last, Optional.empty());
        }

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

    /**
     * The running pass over the cluster's objects, or else the last one.
     *
     * @param objects the number of objects and manifests that it has checked
     * @param readObjects how many of those objects it has read in full
     * @param bytes their size
     * @param damagedObjects how many objects were missing or damaged
     * @param lastDamaged names the last of those; empty if there is none
     * @param skippedObjects how many further objects it could not check
     * @param problem the outage that delays the pass, or else why it has last skipped an object
     */
    public record Store(
            boolean isRunning,
            long objects,
            long readObjects,
            long bytes,
            long damagedObjects,
            String lastDamaged,
            long skippedObjects,
            Optional<String> problem) {}
}
