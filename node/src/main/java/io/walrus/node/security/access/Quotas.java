package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Throttle;
import io.walrus.node.task.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The token buckets of a node's users, one for each user and direction.
 *
 * <p>A request may start while its bucket is not in debt, whatever its size. Otherwise its
 * connection waits in line. A bucket is dropped once it is full again, so only recently active
 * users have one.
 *
 * <p>Thread-safe. The lock guards all buckets and accounts, and is not taken for a user without a
 * quota.
 */
public final class Quotas {
    static final long UNLIMITED = Long.MAX_VALUE;

    /** Beyond this number, further clients with the same default quota share one bucket. */
    static final int BUCKETS_MAX = 50_000;

    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A throttled user wakes the node at most once in this time. */
    private static final long TICK_MILLIS_MIN = 10;

    /** Waiting connections notice a changed quota within this time. */
    private static final long TICK_MILLIS_MAX = 250;

    /**
     * Identifies a bucket by its clients and the name of its limit.
     *
     * @param rule the key of its quota in the policy. If that has no such limit, a user's bucket
     *     has the default quota
     */
    record Key(QuotaEntity clients, String rule, String limit) {}

    private final Supplier<AccessPolicy> policy;
    private final Scheduler clock;
    private final LongConsumer throttledNanos;
    private final Map<Key, Bucket> buckets = new HashMap<>();

    /** Takes a counter for the time that connections spend waiting. */
    public Quotas(Supplier<AccessPolicy> policy, Scheduler clock, LongConsumer throttledNanos) {
        this.policy = policy;
        this.clock = clock;
        this.throttledNanos = throttledNanos;
    }

    /**
     * Returns the policy whose quotas are in force. A cluster that is being restored as a whole has
     * no topics, so its quotas could only slow the restore that has brought them.
     */
    public static AccessPolicy policyIn(ClusterMetadata view) {
        return view.restore().filter(pending -> pending.reservation().isEmpty()).isPresent()
                ? AccessPolicy.NONE
                : view.access();
    }

    /**
     * Opens a connection's account for one of the limits in {@link AccessPolicy}.
     *
     * @param onTurn runs on the scheduler's thread when a wait is over
     */
    public QuotaAccount open(String limit, Supplier<Identity> identity, Runnable onTurn) {
        return new QuotaAccount(this, () -> keyOf(identity.get(), limit), onTurn);
    }

    /** Likewise for a Kafka connection, whose quota may also depend on its client id. */
    public QuotaAccount open(
            String limit, Supplier<Identity> identity, Supplier<String> clientId, Runnable onTurn) {
        return new QuotaAccount(this, () -> keyOf(identity.get(), clientId.get(), limit), onTurn);
    }

    /** Decides which connections share a bucket. */
    private static Key keyOf(Identity identity, String limit) {
        return new Key(new QuotaEntity(identity.user(), null), identity.user(), limit);
    }

    private Key keyOf(Identity identity, String clientId, String limit) {
        if (QuotaEntity.usesClientIds(policy.get())) {
            for (QuotaEntity entity : QuotaEntity.including(identity.user(), clientId)) {
                String rule = entity.key();
                if (configured(rule, limit) != null) {
                    return entity.clientId() == null
                            ? keyOf(identity, limit)
                            : new Key(entity.narrowedTo(identity.user(), clientId), rule, limit);
                }
            }
        }
        return keyOf(identity, limit);
    }

    /** Returns whether no user has a quota. */
    public boolean isEmpty() {
        return policy.get().quotas().isEmpty();
    }

    /** Returns whether any connection of a user has waited within the last second. */
    public synchronized boolean isThrottled(Identity identity) {
        return Stream.of(AccessPolicy.PRODUCE_RATE, AccessPolicy.CONSUME_RATE)
                .map(limit -> buckets.get(sharedIfFull(keyOf(identity, limit))))
                .anyMatch(
                        bucket -> bucket != null && nanoTime() - bucket.waitedNanos < BURST_NANOS);
    }

    long rateOf(Key key) {
        Double rate = configured(ruleOf(key), key.limit());
        return rate == null ? UNLIMITED : Math.max(1, Math.round(rate));
    }

    private String ruleOf(Key key) {
        return key.clients().clientId() != null || configured(key.rule(), key.limit()) != null
                ? key.rule()
                : AccessPolicy.DEFAULT_USER;
    }

    private @Nullable Double configured(String rule, String limit) {
        return policy.get().quotas().getOrDefault(rule, Map.of()).get(limit);
    }

    /** The caller holds the lock for as long as it uses the result. */
    Bucket bucketOf(Key key) {
        Bucket bucket = buckets.computeIfAbsent(sharedIfFull(key), Bucket::new);
        bucket.throttle.setBytesPerSecond(rateOf(key));
        return bucket;
    }

    private Key sharedIfFull(Key key) {
        if (buckets.size() < BUCKETS_MAX || buckets.containsKey(key)) {
            return key;
        }
        String rule = ruleOf(key);
        return new Key(QuotaEntity.ofKey(rule), rule, key.limit());
    }

    synchronized int bucketCount() {
        return buckets.size();
    }

    long nanoTime() {
        return clock.nanoTime();
    }

    void countThrottled(long nanos) {
        throttledNanos.accept(nanos);
    }

    /** One user's balance, and the connections that wait for it. */
    final class Bucket {
        final Throttle throttle;
        private final Key key;
        private final Ticker ticker = Ticker.started(clock, TICK_MILLIS_MIN, this::tick);

        /** The bytes that each waiting connection has asked for, in the order of arrival. */
        private final Map<QuotaAccount, Long> line = new LinkedHashMap<>();

        private long lineBytes;
        private long waitedNanos = nanoTime() - BURST_NANOS;

        private Bucket(Key key) {
            this.key = key;
            this.throttle = new Throttle(clock, rateOf(key), BURST_NANOS);
            ticker.requestAfter(TICK_MILLIS_MAX);
        }

        /** Charges the bytes and returns true, or puts the account in line. */
        boolean takeOrWait(QuotaAccount account, long bytes) {
            if (line.isEmpty() && throttle.owedNanos() <= 0) {
                throttle.charge(bytes);
                return true;
            }
            line.put(account, bytes);
            lineBytes += bytes;
            waitedNanos = nanoTime();
            scheduleTick();
            return false;
        }

        /** Removes an account from the line, and returns the bytes that it had asked for. */
        long leave(QuotaAccount account) {
            long bytes = Objects.requireNonNull(line.remove(account));
            lineBytes -= bytes;
            return bytes;
        }

        /** Returns how long a new request would wait, or a negative time if there is credit. */
        long waitNanos() {
            return (long) (throttle.owedNanos() + lineBytes * (1e9 / throttle.bytesPerSecond()));
        }

        private boolean tick() {
            List<Runnable> turns = new ArrayList<>();
            synchronized (Quotas.this) {
                throttle.setBytesPerSecond(rateOf(key));
                if (!line.isEmpty()) {
                    waitedNanos = nanoTime();
                    line.keySet().forEach(account -> account.countUntil(waitedNanos));
                }
                while (!line.isEmpty() && throttle.owedNanos() <= 0) {
                    QuotaAccount first = line.keySet().iterator().next();
                    long bytes = leave(first);
                    throttle.charge(bytes);
                    turns.add(first.grant(bytes));
                }
                if (line.isEmpty() && throttle.owedNanos() <= -BURST_NANOS) {
                    buckets.remove(key, this);
                } else {
                    scheduleTick();
                }
            }
            turns.forEach(Runnable::run);
            return false;
        }

        private void scheduleTick() {
            long owedMillis = TimeUnit.NANOSECONDS.toMillis(throttle.owedNanos()) + 1;
            ticker.requestAfter(
                    line.isEmpty() ? TICK_MILLIS_MAX : Math.min(owedMillis, TICK_MILLIS_MAX));
        }
    }
}
