package io.walrus.wal.tool;

import io.walrus.wal.Entry;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;

/** Prints entries, topic by topic, in order. */
final class DumpVerb {

    private final ToolArguments arguments;
    private final PrintStream out;
    private final EntryPrint print;
    private long left;

    DumpVerb(ToolArguments arguments, PrintStream out) {
        this.arguments = arguments;
        this.out = out;
        this.print = EntryPrint.of(arguments.format());
        this.left = arguments.count();
    }

    void run(RecoveredLog log, List<Topic> topics, Findings findings) throws IOException {
        for (Topic topic : topics) {
            if (left > 0) {
                var scan = new TopicScan(log, topic, findings);
                scan.run(
                        topic.words().blocks().isPresent() ? 0 : arguments.from(),
                        (bytes, at) -> {
                            print(topic, bytes, at);
                            if (left == 0) {
                                scan.stop();
                            }
                        });
            }
        }
    }

    private void print(Topic topic, ByteBuffer bytes, int frame) {
        long from = Math.max(arguments.from(), topic.stream().startOffset());
        for (Entry entry : topic.entriesIn(bytes, frame)) {
            if (from <= entry.offset() && left > 0) {
                ByteBuffer payload = topic.words().payload().apply(entry.payload());
                out.println(
                        print.line(
                                topic.words(), entry.offset(), entry.timestampMillis(), payload));
                left--;
            }
        }
    }
}
