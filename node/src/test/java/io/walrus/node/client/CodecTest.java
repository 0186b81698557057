package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Codec;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The supplied codecs. The client's own module runs its tests without Jackson Databind. */
class CodecTest {

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Paid.class, name = "paid"))
    sealed interface Event {}

    record Paid(long cents, Instant at) implements Event {}

    @Test
    void stringsAreStrictUtf8() {
        Codec<String> codec = Codec.string();
        for (String text : List.of("", "tea", "thé 🍵")) {
            assertThat(codec.encode(text)).isEqualTo(Buffer.buffer(text));
            assertThat(codec.decode(Buffer.buffer(text))).isEqualTo(text);
        }
        assertThatThrownBy(() -> codec.decode(Buffer.buffer("thé").slice(0, 3)))
                .hasMessageContaining("malformed sequence at byte 2");
        assertThatThrownBy(() -> codec.encode("🍵".substring(0, 1)))
                .hasMessageContaining("unpaired surrogate");
    }

    @Test
    void jsonKeepsSubtypesAloneAndInGenericTypes() {
        Event paid = new Paid(420, Instant.EPOCH);
        Codec<Event> one = Codec.json(Event.class);
        Codec<List<Event>> many = Codec.json(new TypeReference<>() {});

        assertThat(one.decode(one.encode(paid))).isEqualTo(paid);
        assertThat(many.decode(many.encode(List.of(paid)))).containsExactly(paid);
    }

    @Test
    void jsonMustBeExactlyOneValue() {
        for (String text : List.of("", "1 2", "{", "[1]")) {
            assertThatThrownBy(() -> Codec.json(Long.class).decode(Buffer.buffer(text)), text)
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void onlyJsonNeedsDatabindAndSaysHowToAddIt() throws Exception {
        URL[] jars =
                Stream.of(Codec.class, Buffer.class, TypeReference.class)
                        .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                        .toArray(URL[]::new);
        try (var loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
            Class<?> codec = loader.loadClass(Codec.class.getName());

            assertThat(codec.getMethod("string").invoke(null)).isNotNull();
            assertThatThrownBy(() -> codec.getMethod("json", Class.class).invoke(null, Long.class))
                    .cause()
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("com.fasterxml.jackson.core:jackson-databind");
        }
    }
}
