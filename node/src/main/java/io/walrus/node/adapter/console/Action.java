package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.Acl.Operation;
import io.walrus.node.security.access.Need;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The changes that the console can make. */
enum Action {
    APPEND("append records"),
    MOVE("move a group"),
    REDRIVE("redrive dead letters");

    /** The reason for each action that a viewer may not take. */
    record Refusals(Map<String, String> refusals) {}

    private final String what;

    Action(String what) {
        this.what = what;
    }

    /** The name in the API's paths. */
    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Refusals refusals(Viewer viewer, String topic, @Nullable String group) {
        var reasons = new TreeMap<String, String>();
        for (Action action : values()) {
            action.refusal(viewer, topic, group)
                    .ifPresent(reason -> reasons.put(action.word(), reason));
        }
        return new Refusals(reasons);
    }

    Optional<String> refusal(Viewer viewer, String topic, @Nullable String group) {
        if (viewer.isUser()) {
            return viewer.whyReadOnly().or(() -> viewer.gate().refusal(what, needs(topic, group)));
        }
        Command example = exampleOn(topic);
        String right = example.verb().access().name().toLowerCase(Locale.ROOT);
        String advice =
                "to %s, sign in with a token that has the '%s' right on topic %s"
                        .formatted(what, right, topic);
        return viewer.refusal(example).map(refused -> viewer.whyReadOnly().orElse(advice));
    }

    private List<Need> needs(String topic, @Nullable String group) {
        Need onTopic = Need.onTopic(this == APPEND ? Operation.WRITE : Operation.READ, topic);
        return this == APPEND || group == null
                ? List.of(onTopic)
                : List.of(onTopic, Need.onGroup(Operation.READ, group));
    }

    /** A token's rights depend only on the verb and the topic. */
    private Command exampleOn(String topic) {
        return switch (this) {
            case APPEND -> new Command.Put(topic, Buffer.buffer());
            case MOVE -> new GroupCommand.Move(topic, "any", 1, 0);
            case REDRIVE -> new GroupCommand.Redrive(topic, "any");
        };
    }
}
