package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.text.JsonText;
import java.util.List;

/**
 * The JSON object that an action receives. A missing or malformed field ends the request with
 * status 400.
 */
record ActionBody(JsonObject json) {

    ActionBody(Buffer bytes) {
        this(parse(bytes));
    }

    private static JsonObject parse(Buffer bytes) {
        try {
            if (JsonText.parse(bytes) instanceof JsonObject json) {
                return json;
            }
        } catch (DecodeException malformed) {
            // Reported below, like valid JSON of another type.
        }
        throw new RequestRefused(400, "the request's body must be a JSON object");
    }

    boolean has(String name) {
        return json.getValue(name) != null;
    }

    String text(String name) {
        if (json.getValue(name) instanceof String text) {
            return text;
        }
        throw expected(name, "a string");
    }

    long number(String name) {
        return number(name, Long.MAX_VALUE);
    }

    long number(String name, long max) {
        Object value = json.getValue(name);
        long number = value instanceof Integer || value instanceof Long ? json.getLong(name) : -1;
        if (number < 0 || number > max) {
            throw expected(name, "a whole number from 0 to " + max);
        }
        return number;
    }

    List<ActionBody> objects(String name) {
        if (json.getValue(name) instanceof JsonArray array
                && !array.isEmpty()
                && array.stream().allMatch(JsonObject.class::isInstance)) {
            return array.stream().map(one -> new ActionBody((JsonObject) one)).toList();
        }
        throw expected(name, "a list of at least one object");
    }

    RequestRefused expected(String name, String what) {
        return new RequestRefused(
                400,
                "%s: expected %s, got %.60s"
                        .formatted(
                                name,
                                what,
                                has(name) ? JsonText.encode(json.getValue(name)) : "nothing"));
    }
}
