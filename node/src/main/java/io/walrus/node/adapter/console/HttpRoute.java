package io.walrus.node.adapter.console;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The paths of the HTTP port. A request reaches a handler only through one of these. */
public enum HttpRoute {
    VIEW(Page::isView),
    FILE(Page::isFile),
    METRICS("/metrics"),
    HEALTH_LIVE("/health/live"),
    HEALTH_READY("/health/ready"),
    HEALTH_CAUGHT_UP("/health/caught-up"),
    SESSION("/api/v1/session"),
    HEALTH("/api/v1/health"),
    NODE("/api/v1/node"),
    CLUSTER("/api/v1/cluster"),
    TOPICS("/api/v1/topics"),
    CURSORS("/api/v1/cursors"),
    GROUPS("/api/v1/groups"),
    KAFKA_GROUPS("/api/v1/kafka-groups"),
    EVENTS("/api/v1/events"),
    HISTORY("/api/v1/history"),
    PICTURE("/api/v1/picture"),
    LIVE("/api/v1/live"),
    TOPIC("/api/v1/topics/[^/]*"),
    TOPIC_ENTRIES("/api/v1/topics/[^/]*/entries"),
    CLUSTER_OVERVIEW("/api/v1/cluster/overview"),
    CLUSTER_NODES("/api/v1/cluster/nodes"),
    CLUSTER_TOPICS("/api/v1/cluster/topics"),
    CLUSTER_TOPIC("/api/v1/cluster/topic"),
    CLUSTER_PARTITIONS("/api/v1/cluster/partitions"),
    CLUSTER_SEGMENTS("/api/v1/cluster/segments"),
    CLUSTER_CURSORS("/api/v1/cluster/cursors"),
    CLUSTER_GROUPS("/api/v1/cluster/groups"),
    CLUSTER_GROUP("/api/v1/cluster/group"),
    CLUSTER_KAFKA_GROUPS("/api/v1/cluster/kafka-groups"),
    CLUSTER_KAFKA_GROUP("/api/v1/cluster/kafka-group"),
    CLUSTER_TRANSACTIONS("/api/v1/cluster/transactions"),
    CLUSTER_TRANSACTION("/api/v1/cluster/transaction"),
    CLUSTER_ENTRIES("/api/v1/cluster/entries"),
    CLUSTER_SEARCH("/api/v1/cluster/search"),
    CLUSTER_ENDS("/api/v1/cluster/ends"),
    CLUSTER_TAIL("/api/v1/cluster/tail"),
    CLUSTER_ACTIONS("/api/v1/cluster/actions"),
    APPEND("/api/v1/actions/append"),
    APPEND_PREVIEW("/api/v1/actions/append/preview"),
    MOVE("/api/v1/actions/move"),
    MOVE_PREVIEW("/api/v1/actions/move/preview"),
    REDRIVE("/api/v1/actions/redrive"),
    REDRIVE_PREVIEW("/api/v1/actions/redrive/preview");

    @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
    private final Predicate<String> matches;

    HttpRoute(String regex) {
        this(Pattern.compile(regex).asMatchPredicate());
    }

    HttpRoute(Predicate<String> matches) {
        this.matches = matches;
    }

    /** Takes a path without its query. */
    public static Optional<HttpRoute> of(String path) {
        return Stream.of(values()).filter(route -> route.matches.test(path)).findFirst();
    }
}
