package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request written as its row in {@link Verb} tells users; a new verb needs no line here. */
class VerbUsageTest {

    @ParameterizedTest
    @EnumSource(Verb.class)
    void aRequestInTheFormOfItsUsageIsReadAndWrittenBack(Verb verb) {
        Buffer body = Buffer.buffer(verb.name());
        for (String argument : verb.arguments()) {
            body.appendString(" ").appendBuffer(valueOf(argument));
        }

        Request request = new CommandParser().parse(body, 0, body.length());

        assertThat(request).isInstanceOf(Command.class);
        assertThat(((Command) request).verb()).isEqualTo(verb);
        Buffer written = Wire.framed((Command) request);
        assertThat(written.getBuffer(EntriesFormat.LENGTH_BYTES, written.length())).isEqualTo(body);
    }

    private static Buffer valueOf(String argument) {
        return switch (argument) {
            case "topic", "name", "group", "payload", "token" -> Wire.latin("orders");
            case "deadLetters" -> Wire.latin("orders.dead");
            case "entries" -> row(Wire.latin("a 16-byte entry."));
            case "records" -> row(RecordFormat.encode(TopicRecord.of("key", "value")));
            case "receipts" -> row(new Receipt(2, 7, 1).write());
            case "count", "reach", "compresses" -> Wire.latin("1");
            case "transactional" -> Wire.latin("join:3:shop");
            case "mode" -> Wire.latin("join");
            case "action" -> Wire.latin("hold");
            case "outcome" -> Wire.latin("commit");
            case "by" -> Wire.latin("id");
            case "how" -> Wire.latin("safe");
            case "objects" -> Wire.latin("adopt");
            case "what" -> Wire.latin("start");
            case "rule" -> Wire.latin("at-least-once");
            case "settings" -> Wire.latin("segment.ms=3");
            case "retention" -> Wire.latin("unread");
            case "changes" -> Wire.latin("PARTS 3");
            default -> Wire.latin("3");
        };
    }

    private static Buffer row(Buffer entry) {
        Buffer row = Buffer.buffer();
        EncodedEntries.append(row, List.of(entry));
        return row;
    }
}
