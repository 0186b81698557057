package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.routing.wait.Waiters;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that one connection keeps fetching (KIP-227). Its requests name only the
 * partitions whose position has changed, and its replies only those with something new.
 *
 * <p>A partition is <i>idle</i> if this node leads it and the consumer has reached its end. No
 * fetch reads it until {@link Waiters} signals an append or a change of its metadata. Every other
 * partition is <i>due</i>. A partition stops being due before it is read, so no signal is lost.
 *
 * <p>Any thread may call, for one request at a time. The lock guards all mutable state.
 */
final class FetchSession {

    /** An estimate of the heap for a partition, with its waiter but without its topic's name. */
    private static final int PARTITION_BYTES = 1 << 10;

    /** A consumer that pauses for longer has to name all its partitions again. */
    private static final long UNUSED_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

    /** Has either a name or an id, depending on the version of the requests. */
    private record Key(String topic, Uuid topicId, int index) {
        long bytes() {
            return PARTITION_BYTES + 2L * topic.length();
        }
    }

    /** What a reply has reported about a partition. */
    private record Offsets(long start, long stable, long end) {}

    /** The registration for the signals of a partition. */
    private record Subscription(String topic, String storedName, Waiters.Waiter waiter) {}

    private static final class Member {
        final Key key;
        final FetchPartition wanted;
        @Nullable Offsets reported;
        @Nullable Subscription subscription;

        /** Whether the current request reads it. */
        boolean isTaken;

        Member(Key key) {
            this.key = key;
            this.wanted = new FetchPartition().setPartition(key.index());
        }

        void unsubscribe() {
            if (subscription != null) {
                subscription.waiter().cancel();
                subscription = null;
            }
        }
    }

    private final KafkaServices services;
    private final int id;
    private final boolean usesTopicIds;
    private final KafkaRights rights;
    private final BooleanSupplier connected;
    private final Map<Key, Member> members = new LinkedHashMap<>();

    /** In the order in which they are read. */
    private final Set<Member> due = new LinkedHashSet<>();

    private int nextEpoch = FetchMetadata.INITIAL_EPOCH;
    private long bytes;
    private long usedNanos;
    private boolean isInUse;
    private volatile Runnable wake = () -> {};

    FetchSession(KafkaServices services, int id, KafkaRequest first) {
        this.services = services;
        this.id = id;
        this.usesTopicIds = Fetch.usesTopicIds(first);
        this.rights = first.rights();
        this.connected = first.requester()::isConnected;
    }

    int id() {
        return id;
    }

    /** The memory for its partitions, which is 0 if it has none. */
    synchronized long bytes() {
        return bytes;
    }

    /** Begins a request and applies its changes, unless it returns an error. */
    synchronized Errors begin(KafkaRequest request) {
        FetchRequestData data = request.data(FetchRequestData.class);
        if (data.sessionEpoch() != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        if (Fetch.usesTopicIds(request) != usesTopicIds) {
            return Errors.FETCH_SESSION_TOPIC_ID_ERROR;
        }
        for (FetchTopic topic : data.topics()) {
            for (FetchPartition wanted : topic.partitions()) {
                update(new Key(topic.topic(), topic.topicId(), wanted.partition()), wanted);
            }
        }
        if (nextEpoch != FetchMetadata.INITIAL_EPOCH) {
            for (ForgottenTopic topic : data.forgottenTopicsData()) {
                topic.partitions()
                        .forEach(index -> forget(new Key(topic.topic(), topic.topicId(), index)));
            }
        }
        nextEpoch = FetchMetadata.nextEpoch(nextEpoch);
        isInUse = true;
        return Errors.NONE;
    }

    /** Copies the fields, because the request's object may carry tagged fields of any size. */
    private void update(Key key, FetchPartition wanted) {
        Member member = members.get(key);
        if (member == null) {
            member = new Member(key);
            members.put(key, member);
            bytes += key.bytes();
        }
        member.wanted
                .setFetchOffset(wanted.fetchOffset())
                .setPartitionMaxBytes(wanted.partitionMaxBytes())
                .setCurrentLeaderEpoch(wanted.currentLeaderEpoch());
        due.add(member);
    }

    private void forget(Key key) {
        Member member = members.remove(key);
        if (member != null) {
            member.unsubscribe();
            due.remove(member);
            bytes -= key.bytes();
        }
    }

    /**
     * Returns the due partitions that the current request does not read yet.
     *
     * @param names returns the name of a topic, or null if its id is unknown
     * @param whenMoreAreDue may run on any thread until the request ends
     */
    synchronized List<FetchTopic> takeDue(
            Function<FetchTopic, @Nullable String> names, Runnable whenMoreAreDue) {
        wake = whenMoreAreDue;
        var topics = new ArrayList<FetchTopic>();
        FetchTopic topic = null;
        for (Iterator<Member> rest = due.iterator(); rest.hasNext(); ) {
            Member member = rest.next();
            if (member.isTaken) {
                continue;
            }
            Key key = member.key;
            if (topic == null
                    || !topic.topic().equals(key.topic())
                    || !topic.topicId().equals(key.topicId())) {
                topic = new FetchTopic().setTopic(key.topic()).setTopicId(key.topicId());
                topics.add(topic);
            }
            topic.partitions().add(member.wanted);
            member.isTaken = true;
            rest.remove();
            if (member.subscription == null) {
                subscribe(member, names.apply(topic));
            }
        }
        return topics;
    }

    private void subscribe(Member member, @Nullable String topic) {
        if (topic == null) {
            return;
        }
        Optional<TopicMetadata> partition =
                KafkaTopics.partition(services.metadata().view(), topic, member.key.index());
        if (partition.isPresent()) {
            String name = partition.get().name();
            Waiters.Waiter waiter = services.plane().waiters().add(() -> signal(member));
            member.subscription =
                    new Subscription(topic, name, waiter.on(Waiters.Event.ENTRIES, name));
        }
    }

    /** Wakes the current request, whose own waiter does not cover the idle partitions. */
    private void signal(Member member) {
        synchronized (this) {
            if (member.subscription == null) {
                return;
            }
            due.add(member);
        }
        wake.run();
    }

    /** Ends a request, and removes from its reply what the consumer already knows. */
    synchronized void finish(FetchResponseData response) {
        var served = new ArrayList<Member>();
        for (FetchableTopicResponse topic : response.responses()) {
            var changed = new ArrayList<PartitionData>();
            for (PartitionData result : topic.partitions()) {
                Member member =
                        Objects.requireNonNull(
                                members.get(
                                        new Key(
                                                topic.topic(),
                                                topic.topicId(),
                                                result.partitionIndex())));
                member.isTaken = false;
                if (FetchResponse.recordsSize(result) > 0) {
                    served.add(member);
                } else if (!isIdle(member, result)) {
                    due.add(member);
                }
                if (report(member, result)) {
                    changed.add(result);
                }
            }
            topic.setPartitions(changed);
        }
        // These go last, so that a full reply does not always leave out the same partitions.
        served.forEach(due::remove);
        due.addAll(served);
        response.setSessionId(id).responses().removeIf(topic -> topic.partitions().isEmpty());
        wake = () -> {};
        isInUse = false;
        usedNanos = services.scheduler().nanoTime();
    }

    private boolean isIdle(Member member, PartitionData result) {
        return result.errorCode() == Errors.NONE.code()
                && wasRead(result)
                && result.highWatermark() == member.wanted.fetchOffset()
                && result.lastStableOffset() == result.highWatermark()
                && ledHere(member).isPresent();
    }

    /** A request that runs out of memory answers without reading its latest partitions. */
    private static boolean wasRead(PartitionData result) {
        return result.highWatermark() >= 0;
    }

    /** Remembers a result, and returns whether it belongs in the reply. */
    private static boolean report(Member member, PartitionData result) {
        if (result.errorCode() != Errors.NONE.code()) {
            member.reported = null;
            return true;
        }
        if (!wasRead(result)) {
            return false;
        }
        Offsets before = member.reported;
        member.reported =
                new Offsets(
                        result.logStartOffset(), result.lastStableOffset(), result.highWatermark());
        return !member.reported.equals(before)
                || FetchResponse.recordsSize(result) > 0
                || FetchResponse.isPreferredReplica(result);
    }

    private Optional<TopicMetadata> ledHere(Member member) {
        return Optional.ofNullable(member.subscription)
                .flatMap(known -> services.metadata().view().topic(known.storedName()))
                .filter(partition -> partition.lastSegment().leaderNode() == services.nodeId());
    }

    /** Makes partitions due after the changes that have no signal: a lost lease or a lost right. */
    void recheck() {
        unreadable().forEach(this::signal);
    }

    private synchronized List<Member> unreadable() {
        // A node has one lease for all its partitions.
        boolean hasLostLease =
                members.values().stream()
                        .filter(member -> !due.contains(member))
                        .flatMap(member -> ledHere(member).stream())
                        .limit(1)
                        .anyMatch(partition -> Fetch.hasLostLease(services, partition));
        var found = new ArrayList<Member>();
        String readable = null;
        for (Member member : members.values()) {
            Subscription known = member.subscription;
            if (known == null || known.topic().equals(readable)) {
                continue;
            }
            if (hasLostLease || !rights.mayRead(known.topic())) {
                found.add(member);
            } else {
                readable = known.topic();
            }
        }
        return found;
    }

    synchronized boolean isAbandoned() {
        return !isInUse
                && (!connected.getAsBoolean()
                        || services.scheduler().nanoTime() - usedNanos >= UNUSED_NANOS_MAX);
    }

    synchronized void close() {
        members.values().forEach(Member::unsubscribe);
    }
}
