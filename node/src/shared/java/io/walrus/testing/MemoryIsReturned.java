package io.walrus.testing;

import static org.awaitility.Awaitility.await;

import io.walrus.node.task.MemoryAudit;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * After each test, waits until the {@link MemoryAudit} of the nodes that its class has started in
 * this JVM finds nothing. JUnit finds this by its service file. A test may take the audit as a
 * parameter.
 */
public final class MemoryIsReturned
        implements BeforeAllCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(MemoryIsReturned.class);

    /**
     * JUnit closes the audit with the class's store. If it stayed open, it would keep every later
     * node in memory, and run the garbage collector once more whenever one stops.
     */
    @Override
    public void beforeAll(ExtensionContext context) {
        context.getStore(NAMESPACE).put(MemoryAudit.class, MemoryAudit.open());
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == MemoryAudit.class;
    }

    @Override
    public MemoryAudit resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return auditOf(context);
    }

    private static MemoryAudit auditOf(ExtensionContext context) {
        return context.getStore(NAMESPACE).get(MemoryAudit.class, MemoryAudit.class);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        MemoryAudit audit = auditOf(context);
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
            audit.forgetNodes();
            throw leaked;
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        afterEach(context);
    }
}
