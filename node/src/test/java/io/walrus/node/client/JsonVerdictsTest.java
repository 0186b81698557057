package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.UTF8JsonGenerator;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Codec;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The JSON codec checks each class once for each field that has it, and no verdict hides a loss.
 */
final class JsonVerdictsTest {

    /** Counts how often any of its objects is written, which includes the copies of a check. */
    static final class Probe {
        private static final AtomicInteger WRITES = new AtomicInteger();

        public boolean isWritten() {
            return WRITES.incrementAndGet() > 0;
        }
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    static class Animal {
        public int legs = 4;
    }

    static final class Dog extends Animal {
        public @Nullable String breed;

        static Dog of(@Nullable String breed) {
            var dog = new Dog();
            dog.breed = breed;
            return dog;
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Paid.class))
    interface Event {}

    record Paid(long cents) implements Event {}

    record Undeclared(long cents) implements Event {}

    interface Reason {}

    enum Timeout implements Reason {
        LATE
    }

    static final class WriteOnly {
        public final int cents;

        WriteOnly(int cents) {
            this.cents = cents;
        }
    }

    static final class Flagged {
        private boolean isActive;

        public boolean isActive() {
            return isActive;
        }

        public void setActive(boolean active) {
            isActive = active;
        }

        public String getLabel() {
            return isActive ? "on" : "off";
        }
    }

    record Box<T>(@Nullable T content) {}

    /** Only the fields that a test sets are not null. */
    static final class Kennel {
        public Probe probe = new Probe();
        public @Nullable Dog dog;
        public @Nullable Animal animal;
        public @Nullable Box<Dog> dogBox;
        public @Nullable Box<Animal> animalBox;
        public @Nullable Map<String, List<Event>> events;
        public @Nullable Reason reason;
        public @Nullable WriteOnly writeOnly;
        public @Nullable Exception failure;
        public @Nullable Flagged flagged;
        public @Nullable JsonObject json;
        public @Nullable Object anything;
        public Optional<LocalDate> day = Optional.empty();

        static Kennel with(Consumer<Kennel> change) {
            var kennel = new Kennel();
            change.accept(kennel);
            return kennel;
        }
    }

    static final class Flat {
        @JsonUnwrapped public Animal animal = new Animal();
    }

    static final class Open {
        @JsonAnyGetter @JsonAnySetter private final Map<String, Object> more = new HashMap<>();
        public @Nullable Animal animal;
    }

    record Raw(@JsonSerialize(using = OwnGenerator.class) int number) {}

    static final class OwnGenerator extends JsonSerializer<Integer> {
        @Override
        public void serialize(Integer value, JsonGenerator out, SerializerProvider provider)
                throws IOException {
            ((UTF8JsonGenerator) out).writeNumber(value);
        }
    }

    /** Has no references to this test, so that another loader can load it. */
    public static final class Plugin {
        public int version = 1;
    }

    private final Codec<Kennel> codec = Codec.json(Kennel.class);

    static Stream<IntFunction<Kennel>> harmlessValues() {
        return Stream.of(
                i -> Kennel.with(it -> it.dog = Dog.of("pug" + i)),
                i -> Kennel.with(it -> it.dogBox = new Box<>(Dog.of("pug" + i))),
                i -> Kennel.with(it -> it.events = Map.of("k" + i, List.of(new Paid(i)))),
                i -> Kennel.with(it -> it.writeOnly = new WriteOnly(i)),
                i -> Kennel.with(it -> it.failure = new IllegalStateException("no " + i)),
                i -> Kennel.with(it -> it.flagged = new Flagged()),
                i -> Kennel.with(it -> it.json = JsonObject.of("k" + i, "v")),
                i -> Kennel.with(it -> it.anything = Dog.of("pug" + i)),
                i -> Kennel.with(it -> it.day = Optional.of(LocalDate.ofEpochDay(i))));
    }

    @ParameterizedTest
    @MethodSource("harmlessValues")
    void laterValuesAreWrittenOnce(IntFunction<Kennel> values) {
        codec.encode(values.apply(1));
        int before = Probe.WRITES.get();

        Codec.json(Kennel.class).encode(values.apply(2));
        codec.encode(values.apply(3));

        assertThat(Probe.WRITES).hasValue(before + 2);
    }

    @Test
    void classThatIsReadableInOneFieldIsCheckedAgainInAnother() {
        codec.encode(Kennel.with(it -> it.dog = Dog.of("pug")));
        codec.encode(Kennel.with(it -> it.animal = new Animal()));
        codec.encode(Kennel.with(it -> it.animal = Dog.of(null)));

        assertRefused(Kennel.with(it -> it.animal = Dog.of("pug")), "'animal.breed' would be lost");
    }

    @Test
    void argumentsOfAGenericClassAreCheckedSeparately() {
        codec.encode(Kennel.with(it -> it.dogBox = new Box<>(Dog.of("pug"))));
        codec.encode(Kennel.with(it -> it.animalBox = new Box<>(new Animal())));

        assertRefused(Kennel.with(it -> it.animalBox = new Box<>(Dog.of("pug"))), "breed");
    }

    @Test
    void classThatFirstAppearsInALaterValueIsChecked() {
        codec.encode(Kennel.with(it -> it.events = Map.of("a", List.of(new Paid(1)))));

        assertRefused(
                Kennel.with(it -> it.events = Map.of("a", List.of(new Paid(1), new Undeclared(1)))),
                "Undeclared");
        assertRefused(Kennel.with(it -> it.reason = Timeout.LATE), "Reason");
    }

    @Test
    void writeOnlyClassDoesNotExcuseItsNeighbours() {
        Kennel kennel = Kennel.with(it -> it.animal = Dog.of("pug"));
        kennel.writeOnly = new WriteOnly(1);
        codec.encode(kennel);

        kennel.writeOnly = null;

        assertRefused(kennel, "breed");
    }

    @Test
    void unwrappedObjectIsChecked() {
        Codec<Flat> flats = Codec.json(Flat.class);
        var flat = new Flat();
        flats.encode(flat);

        flat.animal = Dog.of("pug");

        assertThatThrownBy(() -> flats.encode(flat)).hasMessageContaining("'breed' would be lost");
    }

    @Test
    void lossIsFoundAfterMorePairsThanTheCodecRemembers() {
        Codec<Open> opens = Codec.json(Open.class);
        var open = new Open();
        IntStream.range(0, 10_000).forEach(i -> open.more.put("k" + i, "v"));
        opens.encode(open);

        open.animal = Dog.of("pug");

        assertThatThrownBy(() -> opens.encode(open)).hasMessageContaining("breed");
    }

    @Test
    void verdictsEndWhenTheMapperIsConfiguredAgain() {
        var mapper = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        Codec<List<Flagged>> lists = Codec.json(new TypeReference<>() {}, mapper);
        lists.encode(List.of(new Flagged()));

        mapper.enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

        assertThatThrownBy(() -> lists.encode(List.of(new Flagged())))
                .hasMessageContaining("label");
    }

    @Test
    void serializerMayNeedTheGeneratorOfItsFormat() {
        assertThat(Codec.json(Raw.class).encode(new Raw(7))).hasToString("{\"number\":7}");
    }

    @Test
    void codecThatIsNoLongerUsedKeepsNoClassLoaderAlive() throws Exception {
        WeakReference<?> loader = useClassOfAnotherLoader();

        await().until(
                        () -> {
                            System.gc();
                            return loader.get() == null;
                        });
    }

    private static WeakReference<?> useClassOfAnotherLoader() throws Exception {
        URL[] classes = {Plugin.class.getProtectionDomain().getCodeSource().getLocation()};
        try (var loader = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
            copy(loader.loadClass(Plugin.class.getName()));
            return new WeakReference<>(loader);
        }
    }

    private static <T> void copy(Class<T> type) throws ReflectiveOperationException {
        Codec<T> own = Codec.json(type);
        assertThat(own.decode(own.encode(type.getConstructor().newInstance())) != null).isTrue();
    }

    private void assertRefused(Kennel value, String reason) {
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> codec.encode(value))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(reason);
        }
    }
}
