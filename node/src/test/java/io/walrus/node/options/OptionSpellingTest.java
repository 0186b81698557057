package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeOptions;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** JSON accepts each spelling of a value that the option's variable accepts. */
final class OptionSpellingTest {

    @ParameterizedTest
    @EnumSource
    void jsonAndVariablesReadEachSpellingAlike(NodeOption option) {
        spellingsOf(option)
                .forEach(
                        (text, meaning) -> {
                            var variable = Map.of(option.variables().get(0), text);
                            String json = JsonObject.of(option.key(), text).encode();

                            assertThat(
                                            valueIn(
                                                    option,
                                                    OptionValues.ofEnvironment(variable)::applyTo))
                                    .as("the variable " + text)
                                    .hasToString(meaning);
                            assertThat(valueInJson(option, json)).as(json).hasToString(meaning);
                        });
    }

    private static Map<String, String> spellingsOf(NodeOption option) {
        return switch (option.kind()) {
            case NUMBER, PORT -> Map.of("3", "3", " +3 ", "3");
            case BYTES -> Map.of("4096", "4096", "64MiB", "67108864", " 1.5 kb ", "1500");
            case MILLIS -> Map.of("250", "250", "30s", "30000", "1m 5s", "65000", "PT2S", "2000");
            case SWITCH -> Map.of("true", "true", " FALSE ", "false", "1", "true", "0", "false");
            case TEXT, PATH -> Map.of("1,2", "1,2", "64MiB", "64MiB");
            case LIST -> Map.of("a:1", "[a:1]", "a:1,b:2", "[a:1, b:2]", "a:1,,b:2,", "[a:1, b:2]");
        };
    }

    @ParameterizedTest
    @EnumSource
    void jsonRefusesAnotherValueByTheNameOfItsOption(NodeOption option) {
        List<String> values =
                switch (option.kind()) {
                    case NUMBER, PORT -> List.of("'3s'", "'3k'", "'1,2'", "[3]");
                    case BYTES -> List.of("'30s'", "'MiB'", "'99999999999TiB'", "1.5");
                    case MILLIS -> List.of("'64MiB'", "'1M'", "'PT9999999999999999S'", "true");
                    case SWITCH -> List.of("'yes'", "'2'");
                    case TEXT, PATH, LIST -> List.of("{}", "[[]]");
                };

        for (String value : values) {
            String json = "{'%s': %s}".formatted(option.key(), value).replace('\'', '"');
            assertThatIllegalArgumentException()
                    .as(json)
                    .isThrownBy(() -> NodeOptions.fromJson(json))
                    .withMessageContainingAll("expected", "for '" + option.key() + "'");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {"frameBytesMax": "3GiB"}  | expected a size such as "64MiB", up to 2147483647 bytes, for 'frameBytesMax', got "3GiB"
                    {"idleMillis": "soon"}     | expected milliseconds or a duration such as "30s" for 'idleMillis', got "soon"
                    {"monitorMillis": "5ms"}   | monitor interval: expected 10 ms or more, got 5
                    {"clusterSecret": ["abc"]} | for 'clusterSecret', got a value of another type
                    """)
    void refusalSaysWhatWasExpectedAndQuotesNoSecret(String json, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NodeOptions.fromJson(json))
                .withMessageEndingWith(message);
    }

    @Test
    void nodeOptionsTakeUnitsAndLists() {
        NodeOptions options =
                NodeOptions.fromJson(
                        """
                        {"memoryBytesMax": "64MiB", "join": ["a:1, b:2", "c:3"],
                         "listeners": "x client-port=1, y client-port=2"}""");

        assertThat(options.memoryBytesMax()).isEqualTo(64 << 20);
        assertThat(options.join()).containsExactly("a:1", "b:2", "c:3");
        assertThat(options.listeners()).containsExactly("x client-port=1", "y client-port=2");
    }

    @Test
    void pathOfAListenerMayContainAComma() {
        String listener = "x client-port=1 tls-cert=/a,b tls-key=/a,c";

        assertThat(NodeOptions.fromJson(JsonObject.of("listeners", listener).encode()).listeners())
                .containsExactly(listener);
    }

    /** Reads a draft, because most values are valid only together with other options. */
    private static Object valueInJson(NodeOption option, String json) {
        return new OptionsText("test", json)
                .with(
                        OptionValues.of(Map.of()),
                        (Consumer<Object> change) -> valueIn(option, change));
    }

    private static Object valueIn(NodeOption option, Consumer<Object> change) {
        try {
            var constructor = NodeOptions.Draft.class.getDeclaredConstructor();
            constructor.setAccessible(true);
            NodeOptions.Draft draft = constructor.newInstance();
            change.accept(draft);
            return NodeOptions.Draft.class.getField(option.key()).get(draft);
        } catch (ReflectiveOperationException missing) {
            throw new LinkageError("the draft has no field for " + option, missing);
        }
    }
}
