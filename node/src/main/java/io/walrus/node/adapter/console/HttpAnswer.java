package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.walrus.node.task.EscapingLogger;
import io.walrus.node.task.Failures;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Reservation;
import io.walrus.text.JsonText;
import java.util.function.BooleanSupplier;

/**
 * One answer, with the headers that all of them have. Event loop, or where its future completes.
 */
final class HttpAnswer {

    private static final System.Logger LOG = EscapingLogger.named(HttpAnswer.class.getName());

    /** Health checks and errors are smaller than this, and are always sent. */
    private static final int SMALL_BYTES_MAX = 4 << 10;

    private final HttpServerRequest request;
    private final MemoryBudget unsent;
    private volatile BooleanSupplier isStillAllowed = () -> true;

    /**
     * @param unsent is charged for the body until the operating system has taken it
     */
    HttpAnswer(HttpServerRequest request, MemoryBudget unsent) {
        this.unsent = unsent;
        this.request = request;
        request.response()
                .putHeader("Cache-Control", "no-store")
                .putHeader("X-Content-Type-Options", "nosniff")
                .putHeader("Referrer-Policy", "no-referrer")
                .putHeader("Cross-Origin-Resource-Policy", "same-origin")
                .putHeader(
                        "Content-Security-Policy",
                        "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action"
                                + " 'none'; frame-ancestors 'none'");
    }

    /** Replaces a successful answer with 503 unless the condition holds when it is sent. */
    void sendOnlyIf(BooleanSupplier condition) {
        isStillAllowed = condition;
    }

    void json(int status, String text) {
        if (!request.response().ended()) {
            request.response().setStatusCode(status);
            send("application/json", text);
        }
    }

    /** What was wrong and what to do, as JSON. */
    void problem(int status, String message) {
        json(status, JsonText.encode(new JsonObject().put("error", message)));
    }

    void retryLater(String message) {
        response().putHeader("Retry-After", "1");
        problem(503, message);
    }

    void failed(Throwable cause) {
        if (Failures.causeOf(cause) instanceof RequestRefused refused) {
            problem(refused.status, refused.reason);
            return;
        }
        OutOfMemory.check(cause);
        LOG.log(
                System.Logger.Level.WARNING,
                "cannot handle the HTTP request for {0}: {1}",
                request.path(),
                cause);
        problem(500, "this node could not handle the request; see its log for the cause");
    }

    void send(String type, String text) {
        send(type, Buffer.buffer(text));
    }

    void send(String type, Buffer body) {
        HttpServerResponse response = request.response();
        if (response.ended() || response.closed()) {
            return;
        }
        if (response.getStatusCode() == 200 && !isStillAllowed.getAsBoolean()) {
            retryLater("the access rules changed during this request; try again");
            return;
        }
        int bytes = body.length();
        if (bytes > SMALL_BYTES_MAX && unsent.freeBytes() < 0) {
            retryLater("too many responses are waiting for other clients to read them; try again");
            return;
        }
        String charset = type.startsWith("text/") ? "; charset=utf-8" : "";
        response.putHeader("Content-Type", type + charset);
        if (request.method() == HttpMethod.HEAD) {
            response.putHeader("Content-Length", Integer.toString(body.length())).end();
        } else {
            Reservation reserved = unsent.newReservation();
            reserved.add(bytes);
            reserved.closeAfter(() -> response.end(body).toCompletionStage());
        }
    }

    HttpServerResponse response() {
        return request.response();
    }

    /**
     * Returns a number of the query, or its default.
     *
     * @param fallback the default, and the least
     * @throws RequestRefused if the number is malformed or out of range
     */
    long number(String name, long fallback, long max) {
        String given = request.getParam(name);
        if (given == null) {
            return fallback;
        }
        try {
            long number = Long.parseLong(given);
            if (fallback <= number && number <= max) {
                return number;
            }
        } catch (NumberFormatException told) {
            // told below, together with numbers out of range
        }
        throw new RequestRefused(400, name + ": expected a number from " + fallback + " to " + max);
    }
}
