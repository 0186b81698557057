package io.walrus.node.operation.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.transaction.participant.TransactionJson;
import io.walrus.protocol.BackupCommand;
import org.junit.jupiter.api.Test;

class CoordinatorRequestTest {

    @Test
    void anonymousPauseHasItsReleasedForm() {
        Buffer released = Buffer.buffer("{\"pause\":{\"millis\":0}}");
        var pause = new CoordinatorRequest.Pause(0, BackupCommand.OwnedPause.ANONYMOUS);

        assertThat(TransactionJson.encode(pause)).isEqualTo(released);
        assertThat(TransactionJson.decode(released, CoordinatorRequest.class)).isEqualTo(pause);
    }
}
