package io.walrus.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTextTest {

    @Test
    void agreesWithTheDefaultsOfVertx() {
        var json =
                JsonObject.of(
                                "numbers",
                                List.of(
                                        1,
                                        Long.MAX_VALUE,
                                        0.1f,
                                        1e30,
                                        Double.NaN,
                                        new BigDecimal("1.10")),
                                "texts",
                                JsonArray.of(
                                        "thé\n🍵",
                                        new byte[] {-1},
                                        Buffer.buffer("??>"),
                                        Instant.EPOCH,
                                        DayOfWeek.MONDAY),
                                "map",
                                Map.of("yes", true))
                        .putNull("nothing");

        assertThat(JsonText.encode(json)).isEqualTo(json.encode());
        assertThat(JsonText.encodePrettily(json)).isEqualTo(json.encodePrettily());
        assertThat(JsonText.toBuffer(json)).isEqualTo(json.toBuffer());
        assertThat(JsonText.parseObject(json.toBuffer())).isEqualTo(new JsonObject(json.encode()));
    }

    @Test
    void anythingButOneObjectIsRefused() {
        for (String text :
                List.of("", "null", "[]", "1", "{", "{\"a\":[", "{} {}", "[".repeat(5_000))) {
            assertThatThrownBy(() -> JsonText.parseObject(text))
                    .isInstanceOf(DecodeException.class);
        }
    }
}
