package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.TopicRecord;
import org.junit.jupiter.api.Test;

class TextSearchTest {
    @Test
    void linkToTheDeadLettersOfAGroupFindsIndentedOnes() {
        var head =
                JsonObject.of("topic", "orders", "topicId", 7, "group", "billing", "deliveries", 5);
        var letter = TopicRecord.of(Buffer.buffer(head.encodePrettily() + "\npayload"));

        assertThat(new TextSearch("\"group\":\"billing\"").matches(letter)).isTrue();
        assertThat(new TextSearch("\"group\":\"orders\"").matches(letter)).isFalse();
    }
}
