package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.walrus.client.common.ReplyContents;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Remembers which node leads each partition that a client reads. It never makes a request wait,
 * because any node can relay one; it looks leaders up in the background. Event loop only.
 */
final class PartitionLeaders {

    static final int UNKNOWN = 0;

    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The time that a leader gets to learn of a change that another node has confirmed. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int LOOKUPS_MAX = 32;
    private static final int ENTRIES_MAX = 2 * Partition.COUNT_MAX;
    private static final String ALL_TOPICS = "";

    private static final class Leader {
        int node = UNKNOWN;
        long askedNanos;
    }

    private final Function<Command, Future<Reply>> ask;
    private final LongSupplier nanoClock;
    private final Map<Partition, Leader> leaders = new HashMap<>();
    private final Map<String, Long> changedNanos = new HashMap<>();
    private int lookups;

    PartitionLeaders(Function<Command, Future<Reply>> ask, LongSupplier nanoClock) {
        this.ask = ask;
        this.nanoClock = nanoClock;
    }

    /** Returns the node that has led the partition recently, or {@link #UNKNOWN}. */
    int of(Partition partition) {
        long now = nanoClock.getAsLong();
        if (isSettling(partition.topic(), now) || isSettling(ALL_TOPICS, now)) {
            return UNKNOWN;
        }
        if (leaders.size() > ENTRIES_MAX) {
            clear();
        }
        Leader known = leaders.get(partition);
        long ageNanos = known == null ? EXPIRY_NANOS : now - known.askedNanos;
        Leader leader = known == null ? new Leader() : known;
        if (ageNanos >= EXPIRY_NANOS) {
            leader.node = UNKNOWN;
        }
        if (ageNanos >= REFRESH_NANOS && lookups < LOOKUPS_MAX) {
            lookups++;
            leader.askedNanos = now;
            leaders.put(partition, leader);
            ask.apply(new RecordCommand.Leader(partition.name()))
                    .onComplete(answer -> onAnswer(leader, answer));
        }
        return leader.node;
    }

    private void onAnswer(Leader leader, AsyncResult<Reply> answer) {
        lookups--;
        leader.node =
                (int)
                        ReplyContents.number(
                                ReplyContents.jsonOrEmpty(answer.result()), "leader_node");
    }

    /** Takes the leader that a producer has found, so that reads follow the client's appends. */
    void learn(Partition partition, int node) {
        var leader = new Leader();
        leader.node = node;
        leader.askedNanos = nanoClock.getAsLong();
        leaders.replace(partition, leader);
    }

    /**
     * Keeps a topic's requests at the node that has just changed its metadata. Otherwise, a leader
     * might still serve a topic that this client has deleted.
     */
    void onChanged(Command change) {
        long now = nanoClock.getAsLong();
        if (changedNanos.size() >= ENTRIES_MAX) {
            changedNanos.clear();
            changedNanos.put(ALL_TOPICS, now);
        }
        changedNanos.put(
                change.unpinned() instanceof Command.OnTopic one
                        ? Partition.of(one.topic()).topic()
                        : ALL_TOPICS,
                now);
    }

    private boolean isSettling(String topic, long nowNanos) {
        Long nanos = changedNanos.get(topic);
        return nanos != null && nowNanos - nanos < SETTLE_NANOS;
    }

    void clear() {
        leaders.clear();
    }
}
