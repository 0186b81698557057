package io.walrus.internal.backup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.JsonDocument;
import io.walrus.protocol.BackupCommand;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The payload of {@link BackupCommand.Restore}, which is one object with the keys of the step, its
 * name, and the id.
 *
 * @param backup identifies the restore
 */
public record RestoreRequest(String backup, RestoreStep step) {

    private static final Map<String, Class<? extends Record>> STEPS =
            Map.of(
                    "check", RestoreStep.Check.class,
                    "begin", RestoreStep.Begin.class,
                    "begin-topics", RestoreStep.BeginTopics.class,
                    "stage", RestoreStep.Stage.class,
                    "reach", RestoreStep.Reach.class,
                    "attach", RestoreStep.Attach.class,
                    "finish", RestoreStep.Finish.class,
                    "abort", RestoreStep.Abort.class);

    /** Released nodes also accept a number as the id. */
    private record Header(String step, Optional<Object> backup) implements JsonDocument {}

    public BackupCommand.Restore toCommand() {
        String name =
                STEPS.entrySet().stream()
                        .filter(kind -> kind.getValue().isInstance(step))
                        .findAny()
                        .orElseThrow()
                        .getKey();
        JsonObject header = ReportJson.write(new Header(name, Optional.of(backup)));
        return new BackupCommand.Restore(
                JsonText.toBuffer(ReportJson.write((Record) step).mergeIn(header)));
    }

    /**
     * Reads a payload.
     *
     * @throws DecodeException if the step is unknown, or a key is missing or invalid
     */
    public static RestoreRequest parse(Buffer payload) {
        JsonObject json = JsonText.parseObject(payload);
        Header header = ReportJson.read(json, Header.class);
        Class<? extends Record> type = STEPS.get(header.step());
        if (type == null) {
            // Released commands recognize the first four words.
            throw new DecodeException(
                    "the step must be one of " + String.join(", ", new TreeSet<>(STEPS.keySet())));
        }
        if (header.backup().isEmpty() && type != RestoreStep.Reach.class) {
            throw new DecodeException("the key 'backup' is missing");
        }
        return new RestoreRequest(
                header.backup().orElse("").toString(), (RestoreStep) ReportJson.read(json, type));
    }

    /**
     * Describes a request for the audit log, even if its step is invalid. Staging has no
     * description, because it has no effect until the restore finishes.
     *
     * @throws DecodeException if the payload is not a JSON object
     */
    public static Optional<String> describe(Buffer payload) {
        JsonObject json = JsonText.parseObject(payload);
        return "stage".equals(json.getValue("step"))
                ? Optional.empty()
                : Optional.of(
                        Stream.of("step", "backup", "topics")
                                .map(json::getValue)
                                .filter(Objects::nonNull)
                                .map(String::valueOf)
                                .collect(Collectors.joining(" ", "RESTORE ", "")));
    }
}
