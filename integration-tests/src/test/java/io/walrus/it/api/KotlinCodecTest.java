package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.walrus.client.Codec;
import java.time.LocalDate;
import kotlin.Pair;
import kotlin.ranges.IntRange;
import org.junit.jupiter.api.Test;

/** The JSON codec with Jackson's Kotlin module, on classes of Kotlin's standard library. */
class KotlinCodecTest {

    record Stay(Pair<String, LocalDate> arrival) {}

    @Test
    void dataClassIsReadBack() {
        var stay = new Stay(new Pair<>("Oslo", LocalDate.EPOCH));
        Codec<Stay> codec = Codec.json(Stay.class);

        assertThat(codec.decode(codec.encode(stay))).isEqualTo(stay);
    }

    @Test
    void errorDoesNotAskForAModuleThatIsPresent() {
        assertThatThrownBy(
                        () ->
                                Codec.json(Stay.class)
                                        .decode(
                                                Buffer.buffer(
                                                        "{\"arrival\":{\"second\":\"never\"}}")))
                .hasMessageContaining("never")
                .hasMessageNotContaining("jackson-module-kotlin");
    }

    @Test
    void moduleDoesNotChangeTheBytesOfAKey() {
        var key = new Pair<String, Object>("rooms", new IntRange(1, 3));
        Codec<Pair<String, Object>> codec = Codec.json(new TypeReference<>() {});

        assertThat(codec.encode(key)).isEqualTo(Json.encodeToBuffer(key));
    }
}
