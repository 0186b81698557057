package io.walrus.cli.access;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.internal.Policy;
import io.walrus.report.ReportJson;
import java.util.List;
import picocli.CommandLine.Mixin;

/** A command about users, ACLs or quotas. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
abstract class PolicyCommand extends ServerCommand {
    static final String USER_PREFIX = "User:";

    @Mixin private FormatOption output;

    final PolicyCalls calls() {
        return new PolicyCalls(connect()::call);
    }

    final boolean printsJson() {
        return output.isJson();
    }

    final void require(boolean isValid, String otherwise) {
        if (!isValid) {
            throw usageError(otherwise);
        }
    }

    /** Also accepts a principal as Kafka's tools write it. */
    final String userName(String typed) {
        String name = typed.startsWith(USER_PREFIX) ? typed.substring(USER_PREFIX.length()) : typed;
        require(!name.isBlank(), "the user's name must not be empty");
        return name;
    }

    /** Prints one list of a policy, which is under {@code key} in JSON. */
    final void printList(
            Policy policy,
            String key,
            List<? extends Record> items,
            TextTable table,
            String ifEmpty) {
        boolean isEnforced = policy.isEnforced().orElse(false);
        if (printsJson()) {
            List<JsonObject> rows = items.stream().map(ReportJson::write).toList();
            root().writeJson(JsonObject.of("enforced", isEnforced, key, rows));
        } else if (items.isEmpty()) {
            root().note(ifEmpty);
        } else {
            root().writeLine(table.text());
            if (!isEnforced) {
                root().note(
                                "warning: only a node with a tokens file, OIDC or certificate logins requires a login; see 'walrus acl enforce'");
            }
        }
    }
}
