package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WriteCorkTest {
    private int writes;
    private final SerialTask write =
            new SerialTask(() -> CompletableFuture.completedStage(++writes));

    @Test
    void requestsShareOneWriteWhenTheOutermostCorkIsRemoved() {
        WriteCork.around(
                () -> {
                    WriteCork.around(() -> WriteCork.request(write));
                    WriteCork.request(write);
                    assertThat(writes).isZero();
                });
        assertThat(writes).isOne();
    }

    @Test
    void failureLosesNoWriteAndLeavesNoCork() {
        Runnable failing =
                () -> {
                    WriteCork.request(write);
                    throw new IllegalStateException();
                };
        assertThatIllegalStateException().isThrownBy(() -> WriteCork.around(failing));
        WriteCork.request(write);
        assertThat(writes).isEqualTo(2);
    }
}
