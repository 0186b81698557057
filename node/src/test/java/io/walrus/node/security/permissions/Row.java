package io.walrus.node.security.permissions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A line of a table, with columns that are separated by {@code " | "}.
 *
 * @param request may use {@code $name} for what an earlier reply matched with {@code (?<name>...)}
 * @param rights a list of {@code operation:resource} or {@code operation:resource:name}, in the
 *     order in which they are checked, and of {@link #ROLES}. Otherwise, it is {@code public},
 *     {@code login} for any user, or {@code nodes} for no user
 * @param reply a pattern in the reply to a user with exactly those rights
 * @param otherReply a pattern in the reply to another team, or empty for the port's usual refusal
 */
record Row(String request, String rights, String reply, String otherReply) {
    private static final Map<String, String> ROLES =
            Map.of(
                    "overview", "describe:cluster describe:topic:* describe:group:* describe:id:*",
                    "operator", "alter:cluster describe:topic:* describe:group:* describe:id:*",
                    "restorer",
                            "alter:cluster create:topic:* write:topic:* read:group:* describe:id:*");

    static List<Row> readAll(String table) throws IOException {
        try (InputStream in = Objects.requireNonNull(Row.class.getResourceAsStream(table), table)) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(Row::parse)
                    .toList();
        }
    }

    private static Row parse(String line) {
        String[] columns = line.split(" +\\| +", 4);
        return new Row(columns[0], columns[1], columns[2], columns.length > 3 ? columns[3] : "");
    }

    boolean isPublic() {
        return rights.equals("public");
    }

    boolean isForNodes() {
        return rights.equals("nodes");
    }

    List<Acl> needs(String user) {
        return isPublic() || isForNodes() || rights.equals("login")
                ? List.of()
                : aclsOf(user, rights);
    }

    static List<Acl> aclsOf(String user, String rights) {
        return Stream.of(rights.split(" ", -1))
                .flatMap(word -> Stream.of(ROLES.getOrDefault(word, word).split(" ", -1)))
                .map(right -> aclOf(user, right.split(":", 3)))
                .toList();
    }

    private static Acl aclOf(String user, String[] parts) {
        Resource resource =
                parts[1].equals("id")
                        ? Resource.TRANSACTIONAL_ID
                        : constant(Resource.class, parts[1]);
        String usualName =
                switch (resource) {
                    case TOPIC -> "hr.pay";
                    case GROUP -> "hr.staff";
                    case TRANSACTIONAL_ID -> "hr.run";
                    default -> Acl.CLUSTER_NAME;
                };
        return Acl.allow(
                user,
                constant(Operation.class, parts[0]),
                resource,
                parts.length > 2 ? parts[2] : usualName);
    }

    private static <E extends Enum<E>> E constant(Class<E> type, String word) {
        return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
    }
}
