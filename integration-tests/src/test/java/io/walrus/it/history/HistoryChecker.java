package io.walrus.it.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Says which promises a history breaks.
 *
 * <p>The checker is a pure function. It raises no false alarm: whatever may have happened in the
 * order that the stamps leave open is allowed, an unknown append may be there once or not at all,
 * an unknown GET may have moved its cursor by one. So an empty answer does not prove the run right;
 * a run that ends with a {@link Operation.Scan} and with GETs until EMPTY gives it the most to see.
 *
 * <p>It assumes that each cursor and each group starts at the first entry that is left. {@link
 * Deletions} splits a topic's history into incarnations, and {@link RetentionRules} decides which
 * entries may be missing from one.
 */
public final class HistoryChecker {
    private HistoryChecker() {}

    /** All violations that were found, the earliest first; none for a good history. */
    public static List<Violation> check(History history) {
        List<Violation> violations = new ArrayList<>();
        for (TopicHistory topic : TopicHistory.split(history)) {
            Report report = new Report(topic.name(), violations);
            new SourceCheck(topic, report).run();
            Deletions deletions = new Deletions(topic, history.marks());
            deletions.checkNothingCameBack(report);
            for (TopicHistory part : deletions.parts()) {
                RetentionRules retention = new RetentionRules(part, deletions, history.marks());
                checkIncarnation(part, deletions.groupsOf(part), retention, report);
            }
            new RecoveryCheck(topic, deletions, history.marks(), report).run();
        }
        violations.sort(Comparator.comparingLong(HistoryChecker::firstStamp));
        return List.copyOf(violations);
    }

    private static void checkIncarnation(
            TopicHistory topic,
            List<GroupHistory> groups,
            RetentionRules retention,
            Report report) {
        new PlaceCheck(topic, retention, report).run();
        List<CursorCheck> cursors = new ArrayList<>();
        topic.cursors()
                .forEach(
                        (name, gets) ->
                                cursors.add(new CursorCheck(topic, name, gets, retention, report)));
        List<GroupCheck> groupChecks =
                groups.stream()
                        .map(group -> new GroupCheck(topic, group, retention, report))
                        .toList();
        new ScanCheck(topic, retention, report)
                .run(
                        (scan, removed) -> {
                            cursors.forEach(cursor -> cursor.keptUnread(scan, removed));
                            groupChecks.forEach(group -> group.keptUnread(scan, removed));
                        });
        cursors.forEach(CursorCheck::run);
        groupChecks.forEach(GroupCheck::run);
    }

    private static long firstStamp(Violation violation) {
        return violation.evidence().stream()
                .mapToLong(operation -> operation.call().startStamp())
                .min()
                .orElse(Call.NEVER);
    }

    /** Where the checks of one topic write what they found. */
    record Report(String topic, List<Violation> violations) {
        void add(Defect defect, String message, Operation... evidence) {
            add(defect, message, List.of(evidence));
        }

        void add(Defect defect, String message, List<? extends Operation> evidence) {
            List<Operation> byStart = new ArrayList<>(evidence);
            byStart.sort(Comparator.comparingLong(operation -> operation.call().startStamp()));
            violations.add(new Violation(defect, topic, message, byStart));
        }
    }
}
