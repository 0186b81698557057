package io.walrus.client.connection;

import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Routing;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps the order of a client's calls across connections. A node orders the requests of one
 * connection, so a request only has to wait for those on other connections, and only if a node
 * would not have run them concurrently; see {@link Verb.Group}. Event loop only.
 *
 * @param <C> a connection
 */
final class RequestOrder<C> {

    enum Category {
        READ,
        WORK,
        SHARED_CURSOR,
        COMMIT,
        QUERY,
        OTHER;

        static Category of(Command command) {
            if (command.waitMillis() > 0) {
                return OTHER;
            }
            return switch (Routing.of(command.verb()).order()) {
                case READ -> READ;
                case TAKE, HELD_ENTRIES -> WORK;
                case GET, PEEK -> SHARED_CURSOR;
                case COMMIT -> COMMIT;
                case QUERY, TRANSACTION_QUERY -> QUERY;
                case WAIT, TAKE_ANY, TRANSACTION, METADATA, SERIAL -> OTHER;
            };
        }

        boolean goesToLeader() {
            return this == READ || this == WORK || this == SHARED_CURSOR;
        }

        /** A read at a given place neither sees nor moves a cursor. */
        private boolean ignores(Category other) {
            return this == READ && (other == QUERY || other == COMMIT);
        }
    }

    /** The requests of one category that are in flight on one connection. */
    private record Lane<C>(C connection, Category category, boolean hasGivenWay) {}

    /** A request in flight. */
    final class Ticket {
        private Lane<C> lane;
        private final String subject;

        private Ticket(Lane<C> lane, String subject) {
            this.lane = lane;
            this.subject = subject;
        }

        private void enter() {
            inFlight.computeIfAbsent(lane, first -> new HashMap<>())
                    .computeIfAbsent(subject, first -> new HashSet<>())
                    .add(this);
        }

        /** Lets later requests pass, except those at the same shared cursor. */
        void giveWay() {
            if (release() && lane.category() == Category.SHARED_CURSOR) {
                lane = new Lane<>(lane.connection(), lane.category(), true);
                enter();
            }
        }

        /** Lets later requests pass, and returns false if it has done so before. */
        boolean release() {
            Map<String, Set<Ticket>> subjects = inFlight.getOrDefault(lane, Map.of());
            Set<Ticket> tickets = subjects.get(subject);
            if (tickets == null || !tickets.remove(this)) {
                return false;
            }
            if (tickets.isEmpty()) {
                subjects.remove(subject);
            }
            if (subjects.isEmpty()) {
                inFlight.remove(lane);
            }
            return true;
        }
    }

    private final Map<Lane<C>, Map<String, Set<Ticket>>> inFlight = new HashMap<>();

    boolean mayStart(Command command, C connection) {
        Category category = Category.of(command);
        for (var busy : inFlight.entrySet()) {
            if (busy.getKey().connection().equals(connection)) {
                continue;
            }
            Category earlier = busy.getKey().category();
            boolean mustWait =
                    earlier == category
                            ? busy.getValue().containsKey(subjectOf(command, category))
                            : !busy.getKey().hasGivenWay()
                                    && !earlier.ignores(category)
                                    && !category.ignores(earlier);
            if (mustWait) {
                return false;
            }
        }
        return true;
    }

    Ticket start(Command command, C connection) {
        Category category = Category.of(command);
        var ticket =
                new Ticket(new Lane<>(connection, category, false), subjectOf(command, category));
        ticket.enter();
        return ticket;
    }

    List<Ticket> readsOn(C connection) {
        return Stream.of(Category.values())
                .filter(Category::goesToLeader)
                .map(category -> new Lane<>(connection, category, false))
                .flatMap(lane -> inFlight.getOrDefault(lane, Map.of()).values().stream())
                .flatMap(Set::stream)
                .toList();
    }

    /** At the shared cursor, a topic's plain name stands for all of its partitions. */
    private static String subjectOf(Command command, Category category) {
        if (!category.goesToLeader()) {
            return "";
        }
        Partition partition = partitionOf(command);
        return category == Category.SHARED_CURSOR ? partition.topic() : partition.storedName();
    }

    static Partition partitionOf(Command command) {
        return Partition.of(((Command.OnTopic) command.unpinned()).topic());
    }
}
