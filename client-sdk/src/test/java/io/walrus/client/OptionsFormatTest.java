package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.json.JsonObject;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every options class converts to and from JSON and can be copied, like those of Vert.x. */
class OptionsFormatTest {

    static Stream<Object> optionsWithoutDefaults() {
        return Stream.of(
                new TopicReaderOptions()
                        .setStart(new Place(2, 3))
                        .setStarts(Map.of(1, new Place(4, 5)))
                        .setEnds(Map.of(1, new Place(6, 7)))
                        .setStartOffset(9)
                        .setStartAtEnd()
                        .setTopicId(4)
                        .setReadBytesMax(5)
                        .setPollMillisMax(6)
                        .setRetriesMax(7)
                        .setEndingAtEnd(true)
                        .setCursor("me")
                        .setCommitMillis(8),
                new TopicWriterOptions()
                        .setLingerMillis(1)
                        .setBatchEntriesMax(2)
                        .setBatchBytesMax(3)
                        .setQueueBytesMax(4),
                new TopicTakerOptions().setEntriesMax(1).setEndingAtEnd(true),
                new TopicGroupOptions()
                        .setStart(new Place(2, 3))
                        .setStartOffset(5)
                        .setDeliveriesMax(4)
                        .setDeadLetters("dead")
                        .setOrderedByKey(true),
                new TakeOptions().setEntriesMax(1).setBytesMax(2).setHoldMillis(3).setWaitMillis(4),
                new GroupWorkerOptions()
                        .setConcurrency(1)
                        .setHoldMillis(2)
                        .setDelayMillis(3)
                        .setDelayMillisMax(4));
    }

    @ParameterizedTest
    @MethodSource("optionsWithoutDefaults")
    void jsonAndCopiesKeepEveryOption(Object options) throws ReflectiveOperationException {
        Class<?> type = options.getClass();
        var json = new JsonObject(type.getMethod("toJson").invoke(options).toString());

        assertThat(type.getConstructor(JsonObject.class).newInstance(json))
                .usingRecursiveComparison()
                .isEqualTo(options);
        assertThat(type.getConstructor(type).newInstance(options))
                .usingRecursiveComparison()
                .isEqualTo(options);
        assertThat(
                        Stream.of(type.getDeclaredMethods())
                                .map(Method::getName)
                                .filter(name -> name.matches("set(?!StartAtEnd).*")))
                .hasSize(json.size());
    }

    @Test
    void groupSettingsThatWereNeverSetStayUnset() {
        assertThat(new TopicGroupOptions(new TopicGroupOptions().toJson()))
                .usingRecursiveComparison()
                .isEqualTo(new TopicGroupOptions());
    }

    @Test
    void invalidOptionIsRefusedByName() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GroupWorkerOptions(JsonObject.of("concurency", 2)))
                .withMessageContainingAll("unknown worker option concurency", "concurrency");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new GroupWorkerOptions(JsonObject.of("holdMillis", "1s")))
                .withMessage("invalid worker option holdMillis: expected an integer, got 1s");
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                new TopicReaderOptions(
                                        JsonObject.of("start", JsonObject.of("segment", 1))))
                .withMessageContainingAll("start", "a segment and an offset");
    }
}
