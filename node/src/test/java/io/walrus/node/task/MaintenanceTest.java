package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.FakeMetadata;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** One registration gives a part all of its calls. */
final class MaintenanceTest {

    private final Maintenance maintenance = new Maintenance(new FakeMetadata());
    private final List<String> calls = new ArrayList<>();

    @Test
    void partsAreCalledInTheOrderOfTheirRegistration() {
        maintenance.add(new Part("a", calls));
        maintenance.add(new Part("b", calls));

        maintenance.start();
        maintenance.stop();

        assertThat(calls)
                .containsExactly("start a", "start b", "change a", "change b", "stop a", "stop b");
    }

    @Test
    void failingMonitorDoesNotSkipLaterParts() {
        var failure = new IllegalStateException("broken check");
        maintenance.addMonitor(
                () -> {
                    throw failure;
                });
        maintenance.add(new Part("a", calls));
        maintenance.start();

        assertThatThrownBy(maintenance::monitor).isSameAs(failure);
        assertThat(calls).endsWith("monitor a");
    }

    private record Part(String name, List<String> calls) implements MaintainedPart {
        @Override
        public void onStart() {
            calls.add("start " + name);
        }

        @Override
        public void onChange(ViewChange change) {
            calls.add("change " + name);
        }

        @Override
        public void monitor() {
            calls.add("monitor " + name);
        }

        @Override
        public void stop() {
            calls.add("stop " + name);
        }
    }
}
