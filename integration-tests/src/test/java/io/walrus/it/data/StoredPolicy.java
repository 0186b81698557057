package io.walrus.it.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.it.process.Wire;
import java.io.IOException;

/** The users, ACLs and quotas that a release stores from 0.4.0 on. */
final class StoredPolicy {
    private static final String POLICY =
            """
            {"users": [{"name": "ada", "password": "password-of-ada"}],
             "acls": [{"principal": "User:ada", "host": "*", "resource": "topic", "name": "p",
                       "pattern": "prefixed", "operation": "read", "permission": "allow"},
                      {"principal": "User:ada", "host": "127.0.0.1", "resource": "topic",
                       "name": "payments", "pattern": "literal", "operation": "all",
                       "permission": "deny"}],
             "quotas": [{"user": "ada", "name": "producer_byte_rate", "limit": 1048576.0},
                        {"user": "", "name": "consumer_byte_rate", "limit": 1073741824.0}]}
            """;

    private StoredPolicy() {}

    static void write(FixedCluster members) throws IOException {
        String change = JsonObject.of("set", new JsonObject(POLICY)).encode();
        assertThat(members.askUntilThereIsALeader(0, "POLSET " + change)).startsWith("{");
    }

    /** Checks that the rules are listed, that the password is accepted, and that the ACLs apply. */
    static void check(FixedCluster members) throws IOException {
        var written = new JsonObject(POLICY);
        assertThat(list(members, "acls").getJsonArray("acls"))
                .containsExactlyInAnyOrderElementsOf(written.getJsonArray("acls"));
        assertThat(list(members, "quotas").getJsonArray("quotas"))
                .containsExactlyInAnyOrderElementsOf(written.getJsonArray("quotas"));
        assertThat(list(members, "users").getBoolean("enforced")).isTrue();
        try (Wire ada = members.logIn(new PasswordToken("ada", "password-of-ada").text())) {
            assertThat(ada.ask("LEADER pages")).startsWith("{");
            assertThat(ada.ask("LEADER payments")).startsWith("ERR FORBIDDEN");
            assertThat(ada.ask("PUT pages refused")).startsWith("ERR FORBIDDEN");
        }
    }

    private static JsonObject list(FixedCluster members, String part) throws IOException {
        return new JsonObject(
                members.askUntilThereIsALeader(0, "POLICY " + JsonObject.of("part", part)));
    }
}
