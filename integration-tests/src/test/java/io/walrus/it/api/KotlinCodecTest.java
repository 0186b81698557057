package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.jackson.DatabindCodec;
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
    void mapperWithoutAnnotationsWorksWithoutTheModule() {
        ObjectMapper mapper = DatabindCodec.mapper();
        SerializationConfig writing = mapper.getSerializationConfig();
        DeserializationConfig reading = mapper.getDeserializationConfig();
        mapper.setConfig(writing.without(MapperFeature.USE_ANNOTATIONS));
        mapper.setConfig(reading.without(MapperFeature.USE_ANNOTATIONS));
        try {
            Codec<Long> codec = Codec.json(Long.class);

            assertThat(codec.decode(codec.encode(7L))).isEqualTo(7);
        } finally {
            mapper.setConfig(writing).setConfig(reading);
        }
    }

    @Test
    void moduleDoesNotChangeTheBytesOfAKey() {
        var key = new Pair<String, Object>("rooms", new IntRange(1, 3));
        Codec<Pair<String, Object>> codec = Codec.json(new TypeReference<>() {});

        assertThat(codec.encode(key)).isEqualTo(Json.encodeToBuffer(key));
    }
}
