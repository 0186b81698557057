package io.walrus.node;

import static org.awaitility.Awaitility.await;

import io.walrus.node.task.MemoryAudit;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * After each test, waits until the {@link MemoryAudit} of all nodes in this JVM finds nothing.
 * JUnit finds this by its service file.
 */
public final class MemoryIsReturned implements AfterEachCallback, AfterAllCallback {

    private MemoryAudit audit = MemoryAudit.open();

    @Override
    public void afterEach(ExtensionContext context) {
        if (audit.findings().isEmpty()) {
            return;
        }
        try {
            await("all memory budgets at zero")
                    .dontCatchUncaughtExceptions()
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(10))
                    .atMost(Duration.ofMinutes(1))
                    .until(audit::findings, List::isEmpty);
        } catch (RuntimeException leaked) {
            // Later tests are not to blame.
            audit.close();
            audit = MemoryAudit.open();
            throw leaked;
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        afterEach(context);
        audit.forgetStoppedNodes();
    }
}
