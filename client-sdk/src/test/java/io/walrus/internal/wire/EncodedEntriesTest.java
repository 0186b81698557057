package io.walrus.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EncodedEntriesTest {
    private final EncodedEntries.Builder builder = new EncodedEntries.Builder();
    private final List<Buffer> plain = new ArrayList<>();
    private final Random random = new Random(1);

    @ParameterizedTest
    @ValueSource(ints = {0, 100, EncodedEntries.SMALL_BYTES_MAX + 100})
    void entriesOfAnyLengthBehaveLikeAPlainList(int bytesMax) {
        for (int i = 0; i < 1_000; i++) {
            copy(random.nextInt(bytesMax + 1));
        }
        List<Buffer> encoded = builder.build();

        assertThat(frameOf(new Reply.Entries(encoded)))
                .isEqualTo(frameOf(new Reply.Entries(plain)));
        assertThat(frameOf(PlacedRead.reply(1, 2, 3, encoded)))
                .isEqualTo(frameOf(PlacedRead.reply(1, 2, 3, plain)));
        assertThat(EncodedEntries.bytesOf(encoded)).isEqualTo(EncodedEntries.bytesOf(plain));
        for (int i = 0; i < plain.size(); i++) {
            assertThat(EncodedEntries.lengthAt(encoded, i)).isEqualTo(plain.get(i).length());
        }
        assertThat(encoded).isEqualTo(plain);
    }

    @Test
    void laterEntriesDoNotChangeAnEarlierList() {
        List.of(10, 1).forEach(this::copy);
        List<Buffer> earlier = builder.build();
        copy(2);

        assertThat(earlier).isEqualTo(plain.subList(0, 2));
        assertThat(builder.build()).isEqualTo(plain);
    }

    @Test
    void repliesKeepTheirEntriesEncoded() {
        copy(10);
        List<Buffer> encoded = builder.build();

        assertThat(new Reply.Batch(1, 1, encoded).entries()).isSameAs(encoded);
        assertThat(new Reply.Entries(encoded).entries()).isSameAs(encoded);
    }

    private void copy(int length) {
        var entry = new byte[length];
        random.nextBytes(entry);
        int headBytes = random.nextInt(Math.min(length, 25) + 1);
        builder.copy(entry, headBytes, ByteBuffer.wrap(entry).asReadOnlyBuffer(), headBytes);
        plain.add(Buffer.buffer(entry));
    }

    private static Buffer frameOf(Reply reply) {
        Buffer out = Buffer.buffer();
        ReplyWriter.append(out, reply);
        return out;
    }
}
