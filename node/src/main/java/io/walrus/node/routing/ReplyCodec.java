package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.function.Function;

/**
 * Converts a value to and from its native reply. The constants are in {@link ReplyCodecs} and
 * {@code KafkaGroupCodecs}.
 *
 * @param decoder never receives an error, and throws if a reply is malformed
 */
public record ReplyCodec<T>(Function<T, Reply> encoder, Function<Reply, T> decoder) {

    /** Returns the codec of a value whose reply is a JSON object. */
    public static <T> ReplyCodec<T> json(
            Function<T, JsonObject> encoder, Function<JsonObject, T> decoder) {
        return new ReplyCodec<>(
                value -> new Reply.Json(JsonText.encode(encoder.apply(value))),
                reply -> decoder.apply(JsonText.parseObject(((Reply.Json) reply).text())));
    }

    /** Returns the codec of a record, whose components are the keys of the reply. */
    public static <R extends Record> ReplyCodec<R> of(Class<R> type) {
        return json(ReportJson::write, json -> ReportJson.read(json, type));
    }

    public Reply encode(T value) {
        return encoder.apply(value);
    }

    public T decode(Reply reply) {
        return decoder.apply(reply);
    }
}
