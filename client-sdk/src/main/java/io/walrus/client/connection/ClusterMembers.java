package io.walrus.client.connection;

import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.client.ServerCheck;
import io.walrus.client.common.ReplyContents;
import io.walrus.client.common.ServerAddress;
import io.walrus.client.connection.ConnectionRouter.Role;
import io.walrus.internal.NodeGreeting;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import io.walrus.report.ReportJson;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a client's cluster, and which of them it can use directly. Appends, reads and takes
 * all choose their node through {@link #addressOf}. Used on the client's event loop.
 *
 * <p>METRICS reports the addresses that the nodes advertise. Behind a balancer or a tunnel, those
 * may lead nowhere, or to another cluster. They are therefore tried in the background, and every
 * connection to one must show the cluster's fingerprint. Older nodes have no fingerprint, so only
 * appends use their addresses.
 */
final class ClusterMembers {

    /** Finds out about the node at an address. */
    interface Checks {
        /** Succeeds if the client can connect and log in. */
        Future<?> greet(String address);

        boolean isAvoided(String address, Role role);
    }

    /** This many members are tried in advance, to replace the configured addresses. */
    private static final int SPARES_MAX = 3;

    private static final long RETRY_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private static final class Member {
        final String address;
        boolean wasReached;
        boolean isBeingTried;
        int failures;
        long retryNanos;

        Member(String address) {
            this.address = address;
        }
    }

    private final List<String> configured;
    private final LongSupplier nanoClock;
    private final List<Consumer<String>> removalListeners = new ArrayList<>();
    private final Map<Integer, Member> members = new TreeMap<>();
    private @Nullable Checks checks;
    private List<String> spares = List.of();
    private ObjIntConsumer<Partition> leaderListener = (partition, node) -> {};
    private String fingerprint = "";
    private boolean isStale = true;
    private boolean isOnlyForAppends;

    ClusterMembers(List<String> configured, LongSupplier nanoClock) {
        this.configured = configured;
        this.nanoClock = nanoClock;
    }

    /** Without checks, only appends use the advertised addresses. */
    void setChecks(Checks checks) {
        this.checks = checks;
        updateSpares();
    }

    /** From now on, only appends use the advertised addresses, although there are checks. */
    void useOnlyForAppends() {
        isOnlyForAppends = true;
        updateSpares();
    }

    /** Reports each address that no longer belongs to its member. */
    void whenRemoved(Consumer<String> listener) {
        removalListeners.add(listener);
    }

    void whenLeaderFound(ObjIntConsumer<Partition> listener) {
        leaderListener = listener;
    }

    void onLeaderFound(Partition partition, int node) {
        leaderListener.accept(partition, node);
    }

    /** Takes the members from a reply to METRICS, and ignores any other reply. */
    void learn(Reply metrics) {
        JsonObject json = ReplyContents.jsonOrEmpty(metrics);
        Map<Integer, String> addresses = addressesIn(json);
        if (addresses.isEmpty()) {
            return;
        }
        String reported = NodeGreeting.in(json).fingerprint();
        boolean isOtherCluster = !reported.equals(fingerprint);
        fingerprint = reported;
        isStale = false;
        for (var known : Map.copyOf(members).entrySet()) {
            String address = known.getValue().address;
            if (isOtherCluster || !address.equals(addresses.get(known.getKey()))) {
                members.remove(known.getKey());
                removalListeners.forEach(listener -> listener.accept(address));
            }
        }
        addresses.forEach((node, address) -> members.putIfAbsent(node, new Member(address)));
        updateSpares();
        if (isCluster()) {
            members.values().stream()
                    .filter(member -> !configured.contains(member.address))
                    .limit(SPARES_MAX)
                    .forEach(this::tryIfDue);
        }
    }

    private static Map<Integer, String> addressesIn(JsonObject metrics) {
        var addresses = new HashMap<Integer, String>();
        try {
            ReportJson.read(metrics, MetricsReport.class)
                    .nodes()
                    .forEach((id, node) -> addresses.put(id, node.clientAddr()));
            addresses.values().removeIf(String::isEmpty);
            addresses.values().forEach(ServerAddress::parse);
            return Collections.unmodifiableMap(addresses);
        } catch (DecodeException | IllegalArgumentException otherForm) {
            return Map.of();
        }
    }

    /** Returns a node's address, or null if requests should reach it through any node for now. */
    @Nullable String addressOf(int node, Role role) {
        Member member = members.get(node);
        if (member == null) {
            return null;
        }
        if (!servesAllRequests()) {
            return role == Role.APPENDS && isDue(member) ? unlessAvoided(member, role) : null;
        }
        // A producer keeps its connection for a whole segment, so it awaits the first attempt.
        if (member.failures > 0 || !(member.wasReached || role == Role.APPENDS)) {
            tryIfDue(member);
            return null;
        }
        return unlessAvoided(member, role);
    }

    /** {@link NodeFailover} would close each connection to such a node before it is used. */
    private @Nullable String unlessAvoided(Member member, Role role) {
        return checks != null && checks.isAvoided(member.address, role) ? null : member.address;
    }

    private boolean servesAllRequests() {
        return checks != null && !isOnlyForAppends && !fingerprint.isEmpty();
    }

    /** The node may be down, or may have moved to another address. */
    void onUnreachable(String address) {
        isStale = true;
        for (Member member : members.values()) {
            if (member.address.equals(address) && isDue(member)) {
                backOff(member);
            }
        }
    }

    /** Returns the check that a connection to this address must pass before it logs in, if any. */
    @Nullable ServerCheck checkOf(String address) {
        return fingerprint.isEmpty() || configured.contains(address) ? null : this::mismatch;
    }

    private Optional<String> mismatch(JsonObject hello) {
        return NodeGreeting.in(hello).fingerprint().equals(fingerprint)
                ? Optional.empty()
                : Optional.of(
                        "the node at this advertised address belongs to another cluster, or runs an older release");
    }

    /** Returns a few addresses that the client has reached, other than the configured ones. */
    List<String> spares() {
        return spares;
    }

    List<Integer> nodes() {
        return List.copyOf(members.keySet());
    }

    /** Returns whether there are several members, and all kinds of request may use them. */
    boolean isCluster() {
        return servesAllRequests() && members.size() > 1;
    }

    boolean mayReachAny() {
        return members.values().stream().anyMatch(one -> one.wasReached || one.failures == 0);
    }

    /** Returns false if it is worth asking for METRICS before this node is used. */
    boolean knows(int node) {
        return !isStale && members.containsKey(node);
    }

    boolean isStale() {
        return isStale;
    }

    void markStale() {
        isStale = true;
    }

    private void tryIfDue(Member member) {
        boolean isInDoubt = !member.wasReached || member.failures > 0;
        if (checks != null && isInDoubt && !member.isBeingTried && isDue(member)) {
            member.isBeingTried = true;
            checks.greet(member.address).onComplete(result -> onTried(member, result.succeeded()));
        }
    }

    private void onTried(Member member, boolean isReached) {
        member.isBeingTried = false;
        if (isReached) {
            member.wasReached = true;
            member.failures = 0;
            updateSpares();
        } else {
            isStale |= member.wasReached;
            backOff(member);
        }
    }

    /** An older node is tried by an append instead of in the background, and therefore rarely. */
    private void backOff(Member member) {
        member.failures++;
        long nanos =
                fingerprint.isEmpty()
                        ? RETRY_NANOS_MAX
                        : TimeUnit.SECONDS.toNanos(1L << Math.min(member.failures, 6));
        member.retryNanos = nanoClock.getAsLong() + Math.min(nanos, RETRY_NANOS_MAX);
    }

    private boolean isDue(Member member) {
        return member.failures == 0 || member.retryNanos - nanoClock.getAsLong() <= 0;
    }

    private void updateSpares() {
        spares =
                members.values().stream()
                        .filter(member -> isCluster() && member.wasReached)
                        .map(member -> member.address)
                        .filter(address -> !configured.contains(address))
                        .distinct()
                        .limit(SPARES_MAX)
                        .toList();
    }
}
