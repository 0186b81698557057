package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CursorOffsetsTest {
    @Test
    void recordsKeepTheirFormat() throws IOException {
        List<Buffer> golden;
        try (InputStream file = getClass().getResourceAsStream("cursor-offsets-1.hex")) {
            golden =
                    new String(file.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .map(line -> Buffer.buffer(HexFormat.of().parseHex(line)))
                            .toList();
        }
        assertThat(golden)
                .containsExactly(
                        CursorOffsets.encode(new TreeMap<>(Map.of(7L, 1L, 9L, 300L))),
                        CursorOffsets.encode(Map.of(7L, 5L)),
                        CursorOffsets.encode(Map.of(7L, 4L)));
        var replay = new CursorOffsets();
        assertThat(replay.state()).isEmpty();
        golden.forEach(replay::add);
        assertThat(replay.state()).contains(Map.of(7L, 5L, 9L, 300L));
    }

    @Test
    void refusesOtherFormats() {
        for (byte[] record : List.of(new byte[0], new byte[] {2}, new byte[] {1, 0})) {
            assertThatThrownBy(() -> new CursorOffsets().add(Buffer.buffer(record)))
                    .hasMessageContaining("expected cursor offsets in format 1");
        }
    }
}
