package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.datatype.jsr310.ser.LocalDateSerializer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Codec;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The supplied codecs. The client's own module runs its tests without Jackson Databind. */
class CodecTest {

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Paid.class, name = "paid"))
    sealed interface Event {}

    record Paid(long cents, Instant at) implements Event {}

    record Booking(
            Optional<LocalDate> day,
            List<OffsetDateTime> calls,
            ZonedDateTime start,
            Map<LocalDate, Duration> hours,
            @JsonFormat(pattern = "HHmm") LocalTime lunch,
            OptionalLong seats) {}

    record Price(long cents, Optional<String> note) {
        public boolean isFree() {
            return cents == 0;
        }

        public List<String> getLabels() {
            return List.of("net");
        }
    }

    record Key(
            Instant at,
            Date since,
            Month month,
            Buffer hash,
            JsonObject more,
            @JsonSerialize(using = LocalDateSerializer.class) LocalDate day) {}

    static class Animal {
        public int legs = 4;

        public boolean isBiped() {
            return legs == 2;
        }
    }

    static final class Cat extends Animal {}

    static final class Dog extends Animal {
        public String breed = "pug";
    }

    interface Shape {}

    record Circle(int radius) implements Shape {}

    @Test
    void jsonKeepsTimesAndOptionals() {
        String json =
                """
                {"day":"2026-03-01","calls":["2026-03-01T12:30:00.000000001+05:30"],\
                "start":"2026-10-25T02:30:00+01:00[Europe/Paris]",\
                "hours":{"2026-03-02":"PT5M"},"lunch":"1215","seats":null}""";
        Codec<Booking> codec = Codec.json(Booking.class);

        assertThat(codec.encode(codec.decode(Buffer.buffer(json)))).hasToString(json);
        assertThat(Codec.json(LocalDate.class).encode(LocalDate.EPOCH))
                .hasToString("\"1970-01-01\"");
        assertThatThrownBy(() -> Json.encode(LocalDate.EPOCH)).isInstanceOf(EncodeException.class);
    }

    @Test
    void jsonSkipsHelpersAndTheFieldsOfNewerWriters() {
        var price = new Price(0, Optional.empty());
        Codec<Price> codec = Codec.json(Price.class);

        assertThat(codec.decode(codec.encode(price))).isEqualTo(price);
        assertThat(codec.decode(Buffer.buffer("{\"tax\":[7],\"labels\":[\"a\"],\"cents\":0}")))
                .isEqualTo(price);
        assertThat(Codec.json(Animal.class).encode(new Animal()))
                .isEqualTo(Json.encodeToBuffer(new Animal()));
    }

    @Test
    void jsonKeysHaveTheBytesThatVertxGivesThem() {
        var key =
                new Key(
                        Instant.EPOCH,
                        Date.from(Instant.EPOCH),
                        Month.MAY,
                        Buffer.buffer("??>"),
                        JsonObject.of("a", 1L),
                        LocalDate.EPOCH);

        assertThat(Codec.json(Key.class).encode(key)).isEqualTo(Json.encodeToBuffer(key));
        assertThat(Codec.json(Object.class).encode(key)).isEqualTo(Json.encodeToBuffer(key));
    }

    @Test
    void jsonRefusesWhatItCouldNotReadBack() {
        assertThatThrownBy(() -> Codec.json(Shape.class).encode(new Circle(1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("@JsonTypeInfo");
        assertThatThrownBy(() -> Codec.json(Animal.class).encode(new Cat()))
                .hasMessageContaining("Cat would be read as its superclass");
        assertThatThrownBy(() -> Codec.json(Animal[].class).encode(new Animal[] {new Dog()}))
                .hasMessageContaining("'breed' would be lost");
    }

    @Test
    void jsonUsesTheGivenMapperAsItIs() {
        var mapper =
                new ObjectMapper()
                        .setPropertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE);
        Codec<List<Circle>> codec = Codec.json(new TypeReference<>() {}, mapper);

        assertThat(codec.encode(List.of(new Circle(1)))).hasToString("[{\"Radius\":1}]");
        assertThatThrownBy(() -> Codec.json(Animal.class, mapper).encode(new Animal()))
                .hasMessageContainingAll("read back", "Biped");
        assertThatThrownBy(() -> Codec.json(Circle.class, mapper.reader()))
                .hasMessageContaining("expected an ObjectMapper");
    }

    @Test
    void jsonWorksWithoutTheDatatypeModules() throws Exception {
        var jars = new ArrayList<URL>();
        for (String jar : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!jar.contains("jackson-datatype")) {
                jars.add(Path.of(jar).toUri().toURL());
            }
        }
        try (var loader =
                new URLClassLoader(
                        jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> type = loader.loadClass(Codec.class.getName());
            Object codec = type.getMethod("json", Class.class).invoke(null, Long.class);

            assertThat(type.getMethod("encode", Object.class).invoke(codec, 7L)).hasToString("7");
        }
    }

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
