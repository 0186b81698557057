package io.walrus.wal.tool;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Reads every frame of every topic, and everything beside them. */
final class VerifyVerb {

    private VerifyVerb() {}

    static void run(RecoveredLog log, List<Topic> topics, Findings findings, PrintStream out)
            throws IOException {
        Set<String> names = new HashSet<>();
        TopicScan.Totals all = log.sharedTotals();
        for (Topic topic : topics) {
            all = all.plus(new TopicScan(log, topic, findings).run(0, (bytes, at) -> {}));
            names.add(topic.words().topic());
        }
        log.checkAgainstClosing(findings);
        log.cursors().run(topics, findings);
        for (Path unknown : log.leftovers()) {
            findings.note(
                    unknown,
                    0,
                    "belongs to no topic; it is left over from a "
                            + "deleted topic or an interrupted creation");
        }
        out.printf(
                Locale.ROOT,
                "%s, %s, %s, %s, %s of payload: %s%n",
                count(names.size(), "topic", "topics"),
                count(all.files(), "file", "files"),
                count(log.journalFiles().count(), "journal file", "journal files"),
                count(all.entries(), "whole entry", "whole entries"),
                count(all.payloadBytes(), "byte", "bytes"),
                findings.damages() == 0
                        ? "nothing is damaged"
                        : count(findings.damages(), "DAMAGED place", "DAMAGED places"));
    }

    private static String count(long count, String one, String many) {
        return count + " " + (count == 1 ? one : many);
    }
}
