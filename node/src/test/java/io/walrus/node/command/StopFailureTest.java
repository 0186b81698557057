package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class StopFailureTest {

    @Test
    void aStopThatTakesTooLongIsToldInWords() {
        assertThat(StopFailure.explain(new TimeoutException(), 10))
                .contains("did not finish within 10 s")
                .doesNotContain("null");
    }

    @Test
    void failureWithoutAMessageIsNamedByItsType() {
        var cause = new IllegalStateException();
        assertThat(StopFailure.explain(new ExecutionException(cause), 10))
                .endsWith("IllegalStateException");
        assertThat(StopFailure.explain(new ExecutionException(new Exception("a reason")), 10))
                .isEqualTo("shutdown failed: a reason");
    }
}
