package io.walrus.node.storage.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Entries go from a socket read to the log without a copy, and without harming their neighbors. */
final class PayloadsTest {

    private final Buffer read = Buffer.buffer("PUT t one|PUT t two");

    @Test
    void theHeaderReplacesOnlyTheRoomInFrontOfThePayload() {
        ByteBuffer stored =
                EntryHeader.wrap(
                        Payloads.inPlace(read.slice(16, 19), 1), ProducerSequence.NONE, 0, false);
        assertThat(stored).isEqualTo(UTF_8.encode("\0two"));
        assertThat(read.toString()).isEqualTo("PUT t one|PUT t\0two");
    }

    @Test
    void aHeaderThatIsLongerThanTheRoomLeavesTheReadAlone() {
        ByteBuffer stored =
                EntryHeader.wrap(
                        Payloads.inPlace(read.slice(17, 19), 1),
                        new ProducerSequence(7, 9),
                        0,
                        false);
        assertThat(EntryHeader.markOf(0, stored)).isEqualTo(new ProducerSequence(7, 9));
        assertThat(read.toString()).isEqualTo("PUT t one|PUT t two");
    }

    @Test
    void aPayloadWithoutRoomIsCopied() {
        assertThat(
                        EntryHeader.wrap(
                                Payloads.inPlace(read.slice(0, 3), 1),
                                ProducerSequence.NONE,
                                0,
                                false))
                .isEqualTo(UTF_8.encode("\0PUT"));
    }

    @Test
    void aViewShowsTheRestOfASlice() {
        assertThat(Payloads.viewOf(read.slice(4, 9), 2)).isEqualTo(UTF_8.encode("one"));
    }
}
