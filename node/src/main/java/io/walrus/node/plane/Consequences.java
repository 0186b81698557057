package io.walrus.node.plane;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.operation.topic.EndedGuarantee;
import io.walrus.protocol.Retention;
import java.util.List;
import java.util.Locale;

/**
 * What a change would do to a topic.
 *
 * @param changes whether anything would be different afterwards
 * @param rule the retention rule that would apply
 */
public record Consequences(
        boolean changes,
        Retention rule,
        boolean hasOwnRule,
        List<EndedGuarantee> ended,
        Counts counts) {

    /** PREVIEW, which is never forwarded, so the reply of another release is never decoded. */
    public static final ReplyCodec<Consequences> CODEC =
            ReplyCodec.json(Consequences::toJson, Consequences::in);

    /**
     * What would be removed now, and what would remain.
     *
     * @param compactableEntries how many entries a pass of compaction would examine now
     * @param isComplete whether every partition has been counted
     */
    public record Counts(
            long segments,
            long entries,
            long bytes,
            long keptEntries,
            long keptBytes,
            long compactableEntries,
            boolean isComplete) {

        public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, true);
        public static final Counts UNKNOWN = new Counts(0, 0, 0, 0, 0, 0, false);

        public static Counts of(Excess excess, long compactableEntries) {
            return new Counts(
                    excess.segments(),
                    excess.entries(),
                    excess.bytes(),
                    excess.keptEntries(),
                    excess.keptBytes(),
                    compactableEntries,
                    true);
        }

        public Counts plus(Counts other) {
            return new Counts(
                    segments + other.segments,
                    entries + other.entries,
                    bytes + other.bytes,
                    keptEntries + other.keptEntries,
                    keptBytes + other.keptBytes,
                    compactableEntries + other.compactableEntries,
                    isComplete && other.isComplete);
        }
    }

    private JsonObject toJson() {
        var guarantees = new JsonArray();
        for (EndedGuarantee one : ended) {
            guarantees.add(
                    JsonObject.of(
                            "guarantee",
                            one.kind().name().toLowerCase(Locale.ROOT),
                            "message",
                            one.message()));
        }
        return new JsonObject()
                .put("changes", changes)
                .put("retention", rule.word())
                .put("has_own_rule", hasOwnRule)
                .put("ended", guarantees)
                .put("segments", counts.segments)
                .put("entries", counts.entries)
                .put("bytes", counts.bytes)
                .put("kept_entries", counts.keptEntries)
                .put("kept_bytes", counts.keptBytes)
                .put("compactable_entries", counts.compactableEntries)
                .put("complete", counts.isComplete);
    }

    private static Consequences in(JsonObject json) {
        return new Consequences(
                json.getBoolean("changes"),
                Retention.parse(json.getString("retention")).orElseThrow(),
                json.getBoolean("has_own_rule"),
                json.getJsonArray("ended").stream().map(one -> endedIn((JsonObject) one)).toList(),
                new Counts(
                        json.getLong("segments"),
                        json.getLong("entries"),
                        json.getLong("bytes"),
                        json.getLong("kept_entries"),
                        json.getLong("kept_bytes"),
                        json.getLong("compactable_entries"),
                        json.getBoolean("complete")));
    }

    private static EndedGuarantee endedIn(JsonObject json) {
        return new EndedGuarantee(
                EndedGuarantee.Kind.valueOf(json.getString("guarantee").toUpperCase(Locale.ROOT)),
                json.getString("message"));
    }
}
