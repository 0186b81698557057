package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PreviewCommandTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KEEP age=5,unread;CONFIG cleanup.policy= segment.ms=1;FACTOR 2",
                "TRIM 7",
                "GROUPSET g 1 0 3 dead"
            })
    void changesAreWrittenAsTheyWereRead(String changes) {
        assertThat(((PreviewCommand) parse(changes)).text()).isEqualTo(changes);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", ";", "KEEP", "KEEP soon", "PUT x", "PREVIEW TRIM 1", "TRIM 1;PARTS 2"})
    void anythingElseIsRefused(String changes) {
        assertThat(parse(changes)).isInstanceOf(CommandRefused.class);
    }

    private static Request parse(String changes) {
        Buffer body = Buffer.buffer("PREVIEW t " + changes);
        return new CommandParser().parse(body, 0, body.length());
    }
}
