package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StateMemoryTest {

    @Test
    void listenerRunsOnlyWhenTheUseFallsBelowTheLimit() {
        var memory = new StateMemory(100);
        var calls = new AtomicInteger();
        memory.whenBelowLimit(calls::incrementAndGet);

        memory.add(50);
        memory.add(60);
        memory.add(-10);
        assertThat(calls).hasValue(0);

        memory.add(-1);
        memory.add(-1);
        assertThat(calls).hasValue(1);
    }
}
