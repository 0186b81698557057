package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Headers that earlier releases wrote with the settings of an application's mapper. */
class HeadLineTest {

    private static final Buffer PAYLOAD = Buffer.buffer("{\n}\n");

    @Test
    void lettersWithIndentationOrQuotedNumbersAreRead() {
        var letter = new DeadLetter("orders", 12, "billing", 13, 1, 17, 5, "no\n}\n", PAYLOAD);
        JsonObject head = HeadLine.of(letter.write()).orElseThrow().head();
        String indented = head.encodePrettily();
        String sorted = new JsonObject(new TreeMap<>(head.getMap())).encodePrettily();

        for (String text :
                List.of(head.encode(), indented, sorted, indented.replaceAll("\\R", "\r\n"))) {
            assertThat(DeadLetter.read(entry(text))).contains(letter);
            assertThat(DeadLetter.read(entry(text.replaceAll("\\d+", "\"$0\"")))).contains(letter);
        }
        assertThat(DeadLetter.read(entry(head.put("offset", "far").encode()))).isEmpty();
    }

    @Test
    void indentedMessagesKeepTheirKeys() {
        var head = JsonObject.of("codec", "buffer", "key", "k", "headers", JsonObject.of("a", "b"));

        assertThat(KeyedEntry.read(entry(head.encodePrettily())))
                .contains(new KeyedEntry("k", PAYLOAD));
    }

    @Test
    void otherIndentedDocumentsHaveNoHeader() {
        for (String text :
                List.of(
                        "{\n",
                        "{\n  \"topic\" : ",
                        "{\n  \"topic\" : \"news\"\n}\nmore",
                        "{\n  \"codec\" : \"h264\",\n  \"key\" : \"k\"\n}\n",
                        "{\n  \"codec\" : \"h264\",\n  \"width\" : 4\n}\nmore")) {
            assertThat(HeadLine.of(Buffer.buffer(text))).as(text).isEmpty();
        }
    }

    private static Buffer entry(String head) {
        return Buffer.buffer(head + "\n").appendBuffer(PAYLOAD);
    }
}
