package io.walrus.node.security.access;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/**
 * One line of the audit log.
 *
 * @param count the number of events that the line stands for
 */
record AuditEvent(long timeMillis, Client client, String action, String outcome, long count) {
    private static final int NAME_LENGTH_MAX = 256;
    private static final int ACTION_LENGTH_MAX = 2_048;
    private static final int OUTCOME_LENGTH_MAX = 512;
    private static final int OBJECT_BYTES = 160;
    private static final JsonFactory JSON = new JsonFactory();

    /** A fixed width lets an operator sort the lines of several files. */
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    /** Who caused an event. */
    record Client(String user, String host, String listener) {
        static final Client NONE = new Client("", "", "");

        static Client of(String user, Origin origin) {
            return new Client(
                    shortened(user, NAME_LENGTH_MAX),
                    shortened(origin.host(), NAME_LENGTH_MAX),
                    shortened(origin.listener(), NAME_LENGTH_MAX));
        }
    }

    AuditEvent {
        action = shortened(action, ACTION_LENGTH_MAX);
        outcome = shortened(outcome, OUTCOME_LENGTH_MAX);
    }

    /** Returns whether the action is known to have changed nothing. */
    boolean isRefusal() {
        return !outcome.equals(AuditLog.OK) && !outcome.startsWith(AuditLog.UNKNOWN);
    }

    /** Estimates the memory that the event takes while it is queued. */
    int bytes() {
        return OBJECT_BYTES + client.user.length() + action.length() + outcome.length();
    }

    String toJson(int node) {
        var line = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(line)) {
            // Only printable ASCII remains, so a client's text cannot control a terminal.
            json.setHighestNonEscapedChar('~');
            json.writeStartObject();
            json.writeStringField("time", TIME.format(Instant.ofEpochMilli(timeMillis)));
            json.writeNumberField("node", node);
            json.writeStringField("user", client.user);
            json.writeStringField("host", client.host);
            json.writeStringField("listener", client.listener);
            json.writeStringField("action", action);
            json.writeStringField("outcome", outcome);
            json.writeNumberField("count", count);
            json.writeEndObject();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return line.toString();
    }

    private static String shortened(String text, int lengthMax) {
        return text.length() <= lengthMax ? text : text.substring(0, lengthMax - 3) + "...";
    }
}
