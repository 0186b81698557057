package io.walrus.cli.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Confirmation;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.util.Optional;

/** The steps that the commands which change a retention rule have in common. */
public final class RetentionChange {

    private final WalrusCommand root;
    private final ServerConnection connection;
    private final KeepOptions keep;

    public RetentionChange(WalrusCommand root, ServerConnection connection, KeepOptions keep) {
        this.root = root;
        this.connection = connection;
        this.keep = keep;
    }

    /** Returns the rule in a reply to STATE or METRICS. */
    public static Retention ruleIn(JsonObject reply) {
        return Retention.parse(reply.getString("retention", Retention.EVERYTHING.word()))
                .orElse(Retention.EVERYTHING);
    }

    JsonObject ask(Command question) {
        return ServerConnection.json((Reply.Json) connection.call(question));
    }

    Retention clusterRule() {
        return ruleIn(ask(new Command.Metrics()));
    }

    /**
     * Sets the rule of a topic, after asking on a terminal if entries would be removed.
     *
     * @param own empty if the topic should follow the cluster
     * @param rule the rule that applies afterwards
     * @return sentences that describe the result
     */
    public String apply(TopicPartitions partitions, Optional<Retention> own, Retention rule) {
        String topic = partitions.name();
        String kept =
                topic
                        + " keeps "
                        + RetentionText.kept(rule, partitions.count())
                        + (own.isEmpty() ? " (the cluster's rule)" : "");
        if (rule.equals(Retention.EVERYTHING)) {
            connection.call(new Command.Keep(topic, own));
            return kept;
        }
        // The rule can be set while the topic has no leader to compute its effect.
        Optional<JsonObject> excess =
                connection.ask(new Command.Excess(topic, own)) instanceof Reply.Json json
                        ? Optional.of(ServerConnection.json(json))
                        : Optional.empty();
        if (excess.isEmpty()) {
            confirm(
                    "The leader of "
                            + topic
                            + " could not report how many entries this rule removes.");
        } else if (excess.get().getLong("entries", 0L) > 0) {
            confirm(
                    "This permanently removes from "
                            + topic
                            + ": "
                            + RetentionText.excess(excess.get())
                            + ".");
        }
        connection.call(new Command.Keep(topic, own));
        return kept
                + excess.map(known -> ". " + RetentionText.effect(rule, known, partitions.count()))
                        .orElse("");
    }

    /**
     * On a terminal without {@code --yes}, shows a consequence and fails unless the user agrees.
     */
    void confirm(String consequence) {
        if (keep.asks(root) && !Confirmation.isGiven(root.streams(), consequence)) {
            throw new CliFailure(ExitCode.REFUSED, "the retention rule was not changed");
        }
    }
}
