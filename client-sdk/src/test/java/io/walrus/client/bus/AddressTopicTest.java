package io.walrus.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.protocol.TopicName;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each address has a topic of its own. */
class AddressTopicTest {

    @ParameterizedTest
    @CsvSource({
        "orders.new, orders.new",
        "order_lines-2, order_lines-2",
        "orders/new, orders_-2fnew",
        "é_-, _-c3_-a9_-5f-",
        "., _-2e",
        "__group.1.a, _-5f_group.1.a"
    })
    void topicIsTheAddressWhereThatIsAName(String address, String topic) {
        assertThat(AddressTopic.of(address)).isEqualTo(topic);
    }

    @Property(tries = 2_000)
    void topicTellsItsAddress(
            @ForAll
                    @StringLength(min = 1, max = 12)
                    @Chars({'_', '-', '.', '2', 'f'})
                    @CharRange(from = ' ', to = 'ÿ')
                    String address) {
        String topic = AddressTopic.of(address);

        assertThat(TopicName.isLegal(topic)).isTrue();
        assertThat(addressOf(topic)).isEqualTo(address);
    }

    private static String addressOf(String topic) {
        var octets = new ByteArrayOutputStream();
        for (int i = 0; i < topic.length(); i++) {
            if (topic.startsWith("_-", i)) {
                octets.write(Integer.parseInt(topic.substring(i + 2, i + 4), 16));
                i += 3;
            } else {
                octets.write(topic.charAt(i));
            }
        }
        return octets.toString(StandardCharsets.UTF_8);
    }

    @Test
    void emptyAndTooLongAddressesAreRefused() {
        assertThatThrownBy(() -> AddressTopic.of("")).hasMessageContaining("at least one");
        assertThatThrownBy(() -> AddressTopic.of("/".repeat(63)))
                .hasMessageContaining("at most 249")
                .hasMessageContaining("got 252");
    }
}
