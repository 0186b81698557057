package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.task.MemoryAudit;
import java.time.Duration;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * After each test, waits until the {@link MemoryAudit} of the nodes that its class has started in
 * this JVM finds nothing. JUnit finds this by its service file.
 */
public final class MemoryIsReturned
        implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(MemoryIsReturned.class);

    /** JUnit closes the audit with the class's store. */
    @Override
    public void beforeAll(ExtensionContext context) {
        context.getStore(NAMESPACE).put(MemoryAudit.class, MemoryAudit.open());
    }

    @Override
    public void afterEach(ExtensionContext context) {
        MemoryAudit audit = context.getStore(NAMESPACE).get(MemoryAudit.class, MemoryAudit.class);
        if (!audit.findings().isEmpty()) {
            await().dontCatchUncaughtExceptions()
                    .atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(audit.findings()).isEmpty());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        afterEach(context);
    }
}
