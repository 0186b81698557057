package io.walrus.client.connection;

import io.walrus.internal.NodeGreeting;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Judges a node by a client's latest checks of it, which are about a second apart. */
final class NodeRating {

    /** A lost packet delays a reply by at least 200 ms, so a lossy link counts as slow. */
    static final long SLOW_MILLIS = 100;

    private static final int SLOWER_FACTOR = 4;
    private static final int CHECKS_KEPT = 5;

    /** One stall delays only one check. */
    private static final int SLOW_CHECKS_MIN = 3;

    /** What a sick node still leads after this many checks, no other node can serve. */
    private static final int HANDOVER_CHECKS = 15;

    /** The longest round trip of each check. */
    private final Deque<Long> roundTripsMillis = new ArrayDeque<>();

    private boolean isSilent;
    private int servingChecks;
    private int sickChecks;

    void onAnswer(NodeGreeting greeting, long roundTripMillis) {
        isSilent = false;
        servingChecks = greeting.isServing() ? servingChecks + 1 : 0;
        sickChecks = greeting.shouldBeLeft() ? sickChecks + 1 : 0;
        roundTripsMillis.add(roundTripMillis);
        if (roundTripsMillis.size() > CHECKS_KEPT) {
            roundTripsMillis.remove();
        }
    }

    /** A node that refuses one more connection may still serve the open ones. */
    void onFailure(boolean hasTimedOut) {
        isSilent = hasTimedOut;
        servingChecks = 0;
        sickChecks = 0;
        roundTripsMillis.clear();
    }

    /** Returns whether the node should be compared with the others. */
    boolean isSuspect() {
        return isSilent || isSick() || checksOfAtLeast(SLOW_MILLIS) >= SLOW_CHECKS_MIN - 1;
    }

    boolean isWorseThan(NodeRating other) {
        return (isSick() && other.servingChecks > 0) || hasWorseLinkThan(other);
    }

    boolean hasWorseLinkThan(NodeRating other) {
        return other.servingChecks > 0
                && (isSilent
                        || (other.servingChecks > 1 && checksSlowerThan(other) >= SLOW_CHECKS_MIN));
    }

    /** Coming back takes more than staying, so that a client does not flap. */
    boolean isAsGoodAs(NodeRating other) {
        return servingChecks >= CHECKS_KEPT && checksSlowerThan(other) == 0;
    }

    boolean wasSlow() {
        return checksOfAtLeast(SLOW_MILLIS) > 0;
    }

    boolean isSilent() {
        return isSilent;
    }

    boolean isSick() {
        return sickChecks > 0;
    }

    boolean isHandingOver() {
        return isSick() && sickChecks <= HANDOVER_CHECKS;
    }

    private long checksSlowerThan(NodeRating other) {
        // The median keeps one hiccup of the other node from excusing this one.
        List<Long> sorted = other.roundTripsMillis.stream().sorted().toList();
        long usualMillis = sorted.isEmpty() ? 0 : sorted.get(sorted.size() / 2);
        return checksOfAtLeast(Math.max(SLOW_MILLIS, SLOWER_FACTOR * usualMillis));
    }

    private long checksOfAtLeast(long millis) {
        return roundTripsMillis.stream().filter(one -> one >= millis).count();
    }
}
