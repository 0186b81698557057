package io.walrus.node.adapter.kafka.group;

import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.task.Scheduler;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.FencedMemberEpochException;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.requests.RequestContext;
import org.jspecify.annotations.Nullable;

/**
 * The members of a shard's share groups. Every member reads every partition, so nothing about them
 * is stored: the next coordinator does not know them, and they join again. Only the coordinator's
 * thread may call.
 */
final class ShareMembers {
    /** A topic and some of its partitions. */
    record Assigned(Uuid topicId, String topic, BitSet partitions) {
        List<Integer> indexes() {
            return partitions.stream().boxed().toList();
        }
    }

    /** The fields change only through the methods of {@link ShareMembers}. */
    static final class Member {
        final String id;
        final String clientId;
        final String host;
        final @Nullable String rack;
        List<String> topics = List.of();
        List<Assigned> assignment = List.of();
        int epoch;

        /** The epoch of its latest heartbeat, which it repeats if the reply is lost. */
        private int sentEpoch;

        /** Completing this releases the memory and the topics of its subscription. */
        private CompletableFuture<Void> subscription = new CompletableFuture<>();

        private Runnable cancelTimeout = () -> {};

        private Member(String id, RequestContext client, @Nullable String rack) {
            this.id = id;
            this.clientId = client.clientId();
            this.host = client.clientAddress.toString();
            this.rack = rack;
        }
    }

    /** A group that has members. */
    static final class Group {
        final Map<String, Member> members = new LinkedHashMap<>();

        /**
         * The queues that are known to have their settings, with the delivery limit that the group
         * had then.
         */
        final Map<WorkQueue, OptionalInt> prepared = new ConcurrentHashMap<>();

        int epoch;
    }

    private final Scheduler scheduler;
    private final Executor thread;
    private final Subscriptions subscriptions;
    private final ShardMemory memory;
    private final Map<String, Group> groups = new HashMap<>();

    ShareMembers(
            Scheduler scheduler, Executor thread, Subscriptions subscriptions, ShardMemory memory) {
        this.scheduler = scheduler;
        this.thread = thread;
        this.subscriptions = subscriptions;
        this.memory = memory;
    }

    Optional<Group> find(String group) {
        return Optional.ofNullable(groups.get(group));
    }

    Set<String> names() {
        return Set.copyOf(groups.keySet());
    }

    /** Adds a member, in place of any earlier one with its id. */
    Member join(String name, String id, RequestContext client, @Nullable String rack) {
        remove(name, id);
        Group group = groups.computeIfAbsent(name, first -> new Group());
        if (group.members.size() >= ShardFactory.MEMBERS_MAX) {
            throw new GroupMaxSizeReachedException(
                    "share group %s already has %d members; stop idle consumers"
                            .formatted(name, ShardFactory.MEMBERS_MAX));
        }
        var member = new Member(id, client, rack);
        group.members.put(id, member);
        return member;
    }

    /** Returns a member whose heartbeat has this epoch, or throws Kafka's exception. */
    Member resume(String group, String id, int epoch) {
        Member member =
                find(group)
                        .map(known -> known.members.get(id))
                        .orElseThrow(
                                () ->
                                        new UnknownMemberIdException(
                                                "share group %s has no member %s; join again"
                                                        .formatted(group, id)));
        if (epoch != member.epoch && epoch != member.sentEpoch) {
            throw new FencedMemberEpochException(
                    "expected member epoch %d, got %d; join again".formatted(member.epoch, epoch));
        }
        member.sentEpoch = epoch;
        return member;
    }

    void subscribe(String group, Member member, List<String> topics, long bytes) {
        member.subscription.complete(null);
        member.subscription = new CompletableFuture<>();
        member.topics = topics;
        var _ =
                memory.reserve(
                        group, bytes, subscriptions.during(group, topics, member.subscription));
        memory.measure();
    }

    /** Removes the member unless it sends another heartbeat in time. */
    void keep(String group, Member member, int sessionMillis) {
        member.cancelTimeout.run();
        var isCancelled = new AtomicBoolean();
        Runnable cancel =
                scheduler.scheduleTimeout(
                        sessionMillis,
                        () ->
                                thread.execute(
                                        () -> {
                                            if (!isCancelled.get()) {
                                                remove(group, member.id);
                                            }
                                        }));
        member.cancelTimeout =
                () -> {
                    isCancelled.set(true);
                    cancel.run();
                };
    }

    /** Gives a member a new epoch if it has just joined, or its assignment changes. */
    void assign(Group group, Member member, List<Assigned> assignment) {
        if (member.epoch == 0 || !assignment.equals(member.assignment)) {
            member.assignment = assignment;
            member.epoch = ++group.epoch;
        }
    }

    /** Returns false if there was no such member. */
    boolean remove(String name, String id) {
        Group group = groups.get(name);
        Member member = group == null ? null : group.members.remove(id);
        if (group == null || member == null) {
            return false;
        }
        member.cancelTimeout.run();
        member.subscription.complete(null);
        memory.measure();
        if (group.members.isEmpty()) {
            groups.remove(name);
        }
        return true;
    }

    void close() {
        groups.values()
                .forEach(
                        group ->
                                group.members
                                        .values()
                                        .forEach(member -> member.cancelTimeout.run()));
        groups.clear();
    }
}
