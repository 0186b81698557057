package io.walrus.node.operation.kafkagroup;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupFormat;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.PendingOffsets;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.operation.coordinator.StateMachine;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of the groups in one partition of the offsets topic: the latest record for each
 * item. Any thread may call; the lock guards all fields.
 */
public final class OffsetsState {

    /** The heap that an item needs besides its content, here and in Kafka's coordinator. */
    private static final int ITEM_BYTES = 500;

    private static final int CREATOR_BYTES = 150;

    private static final class Group {
        /** In the order of their last change, as in a log that Kafka has compacted. */
        final Map<Buffer, KafkaGroupRecord.Membership> membership = new LinkedHashMap<>();

        final Map<String, Map<Integer, CommittedOffset>> offsetsByTopic = new LinkedHashMap<>();

        long bytes;
    }

    /** Rebuilds the state from the entries of one segment, ignoring an unfinished last change. */
    static final class Replay implements StateMachine.Replay<OffsetsState> {
        private final KafkaGroupFormat.Reader reader = new KafkaGroupFormat.Reader();
        private @Nullable OffsetsState state;

        @Override
        public void add(Buffer entry) {
            reader.add(entry).ifPresent(this::apply);
        }

        private void apply(List<KafkaGroupRecord> change) {
            if (state == null) {
                state = new OffsetsState();
            }
            state.apply(change);
        }

        @Override
        public Optional<OffsetsState> state() {
            return Optional.ofNullable(state);
        }
    }

    private final Map<String, Group> groups = new LinkedHashMap<>();

    /** Apart from the groups, because a config neither creates a group nor ends with it. */
    private final Map<String, Map<String, String>> configsByGroup = new LinkedHashMap<>();

    /** Apart from the groups, because members use memory before their group is stored. */
    private final Map<String, String> creators = new LinkedHashMap<>();

    private final PendingOffsets pending = new PendingOffsets(OffsetsState::bytesOf);
    private long bytes;

    OffsetsState() {}

    synchronized void apply(List<KafkaGroupRecord> change) {
        for (KafkaGroupRecord record : change) {
            pending.apply(record).forEach(this::applyToGroup);
            if (record instanceof KafkaGroupRecord.Config config) {
                configure(config);
            } else if (record instanceof KafkaGroupRecord.Creator creator) {
                forgetCreator(creator.group());
                creators.put(creator.group(), creator.user());
                bytes += bytesOfCreator(creator.group(), creator.user());
            } else if (!(record instanceof KafkaGroupRecord.Pending
                    || record instanceof KafkaGroupRecord.Ended)) {
                applyToGroup(record);
            }
        }
    }

    private void applyToGroup(KafkaGroupRecord record) {
        Group group = groups.computeIfAbsent(record.group(), name -> new Group());
        KafkaGroupRecord replaced = apply(group, record);
        long added = bytesOf(record) - (replaced == null ? 0 : bytesOf(replaced));
        bytes += added;
        group.bytes += added;
        if (group.membership.isEmpty() && group.offsetsByTopic.isEmpty()) {
            groups.remove(record.group());
            forgetCreatorIfUnused(record.group());
        }
    }

    private void configure(KafkaGroupRecord.Config config) {
        var configs = new TreeMap<>(configsOf(config.group()));
        int countBefore = configs.size();
        configs.compute(config.name(), (name, before) -> config.value());
        bytes += (configs.size() - countBefore) * (ITEM_BYTES + 2L * config.group().length());
        configsByGroup.compute(
                config.group(),
                (group, before) -> configs.isEmpty() ? null : Collections.unmodifiableMap(configs));
        forgetCreatorIfUnused(config.group());
    }

    /** Returns the user whose {@linkplain Shares share} a group counts towards. */
    public synchronized String creatorOf(String group) {
        return creators.getOrDefault(group, Shares.EXEMPT);
    }

    /**
     * Returns the heap that each user's groups need, and forgets the creators of the groups that
     * were never stored and need none.
     *
     * @param unstored returns what a group needs besides this state
     */
    public synchronized Map<String, Long> bytesByCreator(ToLongFunction<String> unstored) {
        var byUser = new HashMap<String, Long>();
        for (String name : List.copyOf(creators.keySet())) {
            String user = creatorOf(name);
            long live = unstored.applyAsLong(name);
            Group group = groups.get(name);
            long stored =
                    (group == null ? 0 : group.bytes) + (long) ITEM_BYTES * configsOf(name).size();
            byUser.merge(user, live + stored + bytesOfCreator(name, user), Long::sum);
            if (live == 0) {
                forgetCreatorIfUnused(name);
            }
        }
        for (KafkaGroupRecord record : pending.records()) {
            byUser.merge(
                    creatorOf(record.group()),
                    bytesOf(((KafkaGroupRecord.Pending) record).offset()),
                    Long::sum);
        }
        byUser.remove(Shares.EXEMPT);
        return byUser;
    }

    private void forgetCreatorIfUnused(String group) {
        if (!groups.containsKey(group)
                && !configsByGroup.containsKey(group)
                && pending.topicsOf(group).isEmpty()) {
            forgetCreator(group);
        }
    }

    private void forgetCreator(String group) {
        String user = creators.remove(group);
        bytes -= user == null ? 0 : bytesOfCreator(group, user);
    }

    private static long bytesOfCreator(String group, String user) {
        return CREATOR_BYTES + 2L * (group.length() + user.length());
    }

    /** Returns the record that this one replaces. */
    private static @Nullable KafkaGroupRecord apply(Group group, KafkaGroupRecord record) {
        if (record instanceof CommittedOffset commit) {
            return group.offsetsByTopic
                    .computeIfAbsent(commit.partition().topic(), topic -> new HashMap<>())
                    .put(commit.partition().index(), commit);
        }
        if (record instanceof KafkaGroupRecord.Membership membership) {
            KafkaGroupRecord replaced = group.membership.remove(membership.key());
            if (membership.value() != null) {
                group.membership.put(membership.key(), membership);
            }
            return replaced;
        }
        Partition partition = ((KafkaGroupRecord.OffsetRemoved) record).partition();
        Map<Integer, CommittedOffset> offsets = group.offsetsByTopic.get(partition.topic());
        if (offsets == null) {
            return null;
        }
        KafkaGroupRecord replaced = offsets.remove(partition.index());
        if (offsets.isEmpty()) {
            group.offsetsByTopic.remove(partition.topic());
        }
        return replaced;
    }

    static long bytesOf(KafkaGroupRecord record) {
        if (record instanceof CommittedOffset commit) {
            return bytesOfOffset(commit.group(), commit.partition().topic(), commit.metadata());
        }
        return record instanceof KafkaGroupRecord.Membership membership
                        && membership.value() != null
                ? ITEM_BYTES + 4L * (membership.key().length() + membership.value().length())
                : 0;
    }

    /**
     * Returns whether an offset's topic was deleted. A view that predates the topic returns false.
     */
    public static boolean isDeleted(CommittedOffset offset, ClusterMetadata view) {
        return new StoredTopic(offset.partition().topic(), offset.topicId()).isDeletedIn(view);
    }

    /** Estimates the heap that one committed offset needs. */
    public static long bytesOfOffset(String group, String topic, String metadata) {
        return ITEM_BYTES + 2L * (group.length() + topic.length() + metadata.length());
    }

    /** Returns the estimated size of this state on the heap. */
    public synchronized long bytes() {
        return bytes + pending.bytes();
    }

    public synchronized boolean isEmpty() {
        return groups.isEmpty() && pending.transactions().isEmpty();
    }

    /** Returns whether a group has a stored membership or a committed offset. */
    public synchronized boolean contains(String group) {
        return groups.containsKey(group);
    }

    /** Returns the records that rebuild this state, with each group's membership first. */
    public synchronized List<KafkaGroupRecord> records() {
        var records = new ArrayList<KafkaGroupRecord>();
        for (Group group : groups.values()) {
            records.addAll(group.membership.values());
            group.offsetsByTopic.values().forEach(offsets -> records.addAll(offsets.values()));
        }
        configsByGroup.forEach(
                (group, configs) ->
                        configs.forEach(
                                (name, value) ->
                                        records.add(
                                                new KafkaGroupRecord.Config(group, name, value))));
        creators.forEach((group, user) -> records.add(new KafkaGroupRecord.Creator(group, user)));
        records.addAll(pendingRecords());
        return records;
    }

    synchronized List<KafkaGroupRecord> pendingRecords() {
        return pending.records();
    }

    /** Returns the configs that are set on a group, as an immutable map. */
    public synchronized Map<String, String> configsOf(String group) {
        return configsByGroup.getOrDefault(group, Map.of());
    }

    synchronized List<String> groupsWithConfigs() {
        return List.copyOf(configsByGroup.keySet());
    }

    /**
     * Returns a new set of the topics whose committed or pending offsets affect the rights on a
     * group.
     */
    public synchronized Set<String> topicsOf(String group) {
        var topics = new HashSet<>(pending.topicsOf(group));
        Group found = groups.get(group);
        if (found != null) {
            for (var topic : found.offsetsByTopic.entrySet()) {
                if (topic.getValue().values().stream().anyMatch(CommittedOffset::affectsRights)) {
                    topics.add(topic.getKey());
                }
            }
        }
        return topics;
    }

    /** Returns the existing topics in which each group has committed offsets. */
    public synchronized Map<String, List<String>> topicsByGroup(ClusterMetadata view) {
        var all = new LinkedHashMap<String, List<String>>();
        for (var group : groups.entrySet()) {
            var topics = new ArrayList<String>();
            for (var topic : group.getValue().offsetsByTopic.entrySet()) {
                if (topic.getValue().values().stream().anyMatch(one -> !isDeleted(one, view))) {
                    topics.add(topic.getKey());
                }
            }
            all.put(group.getKey(), List.copyOf(topics));
        }
        return all;
    }

    public synchronized Optional<CommittedOffset> offset(String group, Partition partition) {
        return Optional.ofNullable(groups.get(group))
                .map(found -> found.offsetsByTopic.get(partition.topic()))
                .map(offsets -> offsets.get(partition.index()));
    }

    synchronized boolean hasOffsets(String group, String topic) {
        Group found = groups.get(group);
        return found != null && found.offsetsByTopic.containsKey(topic);
    }

    synchronized List<CommittedOffset> offsetsIn(Partition partition) {
        return groups.keySet().stream()
                .flatMap(group -> offset(group, partition).stream())
                .toList();
    }

    synchronized List<CommittedOffset> offsets() {
        return groups.values().stream()
                .flatMap(group -> group.offsetsByTopic.values().stream())
                .flatMap(offsets -> offsets.values().stream())
                .toList();
    }
}
