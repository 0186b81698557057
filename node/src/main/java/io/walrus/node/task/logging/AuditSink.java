package io.walrus.node.task.logging;

import java.io.IOException;
import java.util.List;

/** The destination of a node's audit log. Only one thread calls it, and it may block. */
@FunctionalInterface
public interface AuditSink {
    /** Writes lines of one kind. Refusals are kept apart, so that they displace nothing else. */
    void write(List<String> lines, boolean areRefusals) throws IOException;

    /** Returns the sink of an embedded node. */
    static AuditSink loggers() {
        return (lines, areRefusals) -> {
            System.Logger logger =
                    System.getLogger(areRefusals ? "io.walrus.audit.refused" : "io.walrus.audit");
            lines.forEach(line -> logger.log(System.Logger.Level.INFO, line));
        };
    }
}
