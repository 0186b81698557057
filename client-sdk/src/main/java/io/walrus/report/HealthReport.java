package io.walrus.report;

import io.walrus.protocol.HealthCode;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Whether the cluster is healthy, and why not, in reply to HEALTH.
 *
 * @param verdict {@code healthy}, {@code degraded} or {@code failing}
 * @param reasons the most serious first
 * @param partlyChecked the nodes that run an earlier release, which does not report all faults
 * @param notes what an operator should know, although it does not affect the verdict
 * @param featureLevel empty if the node is starting or stopping
 * @param topics the number of topics that the client may know of
 */
public record HealthReport(
        String verdict,
        List<Reason> reasons,
        int checkedBy,
        List<Integer> partlyChecked,
        @OmitEmpty List<String> notes,
        Optional<FeatureLevels> featureLevel,
        long topics,
        long partitions) {

    /**
     * One reason for which the cluster is not healthy.
     *
     * @param code the label of a {@link HealthCode}, possibly of a later release
     * @param failsCheck whether it makes {@code walrus cluster health} exit with 1
     * @param count the number of affected partitions, segments or files; otherwise 1
     * @param node the node that it is about; 0 for the whole cluster
     */
    public record Reason(
            String code,
            String verdict,
            boolean failsCheck,
            long count,
            String message,
            @OmitEmpty int node) {

        /** Returns a reason with the verdict that its code leads to. */
        public static Reason of(HealthCode code, int node, long count, String message) {
            return new Reason(
                    code.label(), code.status().label(), code.failsCheck(), count, message, node);
        }
    }

    /** Returns the messages of the reasons that fail the check. */
    public List<String> problems() {
        return reasons.stream().filter(Reason::failsCheck).map(Reason::message).toList();
    }

    /** Returns the reasons that have the given code. */
    public Stream<Reason> withCode(HealthCode code) {
        return reasons.stream().filter(reason -> reason.code().equals(code.label()));
    }
}
