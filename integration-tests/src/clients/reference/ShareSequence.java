import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;
import org.apache.kafka.common.utils.Utils;

/** Two members of a share group send the same random requests to Kafka and to Walrus. */
final class ShareSequence {

    private static final int MEMBERS = 2;
    private static final int STEPS = 50;

    private final Both<Topic> topics;
    private final List<Both<ShareMember>> members = new ArrayList<>();
    private final Random random;
    private final boolean startsAtEarliest;
    private int produced;

    /** The arguments are the port of Kafka's broker, those of Walrus's nodes, and the seeds. */
    public static void main(String[] args) throws IOException {
        var clusters = new Both<>(new Connections(args[0]), new Connections(args[1]));
        for (String seed : List.of(args).subList(2, args.length)) {
            System.out.println("seed " + seed + " of share groups");
            new ShareSequence(clusters, Long.parseLong(seed)).run();
        }
    }

    private ShareSequence(Both<Connections> clusters, long seed) {
        topics = clusters.map(cluster -> new Topic(cluster, "share-" + seed));
        random = new Random(new SplittableRandom(seed).nextLong());
        startsAtEarliest = seed % 2 == 0;
        for (int i = 0; i < MEMBERS; i++) {
            members.add(topics.map(ShareMember::new));
        }
    }

    private void run() {
        // No lock may expire during a sequence, because it would not do so at the same step.
        configure("share.record.lock.duration.ms", 60_000);
        configure("share.delivery.count.limit", 2 + random.nextInt(3));
        configure("share.auto.offset.reset", startsAtEarliest ? "earliest" : "latest");
        produce();
        describe();
        heartbeat(members.get(0), "unknown group", 5);
        for (Both<ShareMember> member : members) {
            member.compare("ShareGroupHeartbeat", "join", ShareMember::join);
            drain(member);
        }
        for (int i = 0; i < STEPS; i++) {
            step(members.get(random.nextInt(MEMBERS)));
        }
        heartbeat(members.get(0), "future epoch", 1000);
        delete();
        for (Both<ShareMember> member : members) {
            drain(member);
            closeSession(member);
            heartbeat(member, "leave", ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH);
        }
        describe();
        delete();
        describe();
    }

    private void step(Both<ShareMember> member) {
        switch (random.nextInt(12)) {
            case 0, 1 -> produce();
            case 2, 3, 4 -> drain(member);
            case 5 -> closeSession(member);
            case 6 ->
                    member.compare(
                            "ShareFetch with a wrong epoch", "", ShareMember::fetchWithWrongEpoch);
            case 7 -> acceptForeignRecord(member);
            case 8 -> releaseUpToTheLimit(member);
            default -> acknowledge(member);
        }
    }

    private void produce() {
        var records = new SimpleRecord[1 + random.nextInt(8)];
        for (int i = 0; i < records.length; i++) {
            records[i] = new SimpleRecord(System.currentTimeMillis(), Utils.utf8("v" + produced++));
        }
        topics.compare(
                "Produce",
                records.length,
                topic ->
                        topic.produce(
                                new ProduceRequestData(),
                                12,
                                0,
                                MemoryRecords.withRecords(Compression.NONE, records)));
    }

    private void drain(Both<ShareMember> member) {
        member.compare("ShareFetch", "member " + members.indexOf(member), ShareMember::drain);
    }

    private void acknowledge(Both<ShareMember> member) {
        var types = new TreeMap<Long, AcknowledgeType>();
        for (long offset : member.kafka().held.keySet()) {
            if (random.nextBoolean()) {
                types.put(
                        offset,
                        AcknowledgeType.values()[random.nextInt(AcknowledgeType.values().length)]);
            }
        }
        if (!types.isEmpty()) {
            member.compare("ShareAcknowledge", types, one -> one.acknowledge(types));
        }
        if (Collections.frequency(types.values(), AcknowledgeType.RELEASE) > 1) {
            acceptReleased(member);
        }
    }

    /**
     * Walrus redelivers records that were released together a few at a time, to isolate a bad one.
     * They are therefore compared once all of them have been accepted.
     */
    private void acceptReleased(Both<ShareMember> member) {
        member.compare(
                "ShareFetch that accepts everything",
                "member " + members.indexOf(member),
                ShareMember::acceptAll);
    }

    private void releaseUpToTheLimit(Both<ShareMember> member) {
        var held = member.kafka().held;
        if (held.isEmpty()) {
            return;
        }
        var types = new TreeMap<>(Map.of(held.firstKey(), AcknowledgeType.RELEASE));
        while (held.containsKey(types.firstKey())) {
            member.compare("ShareAcknowledge", types, one -> one.acknowledge(types));
            drain(member);
        }
    }

    /** Accepts a record that another member holds. */
    private void acceptForeignRecord(Both<ShareMember> member) {
        var held = members.get((members.indexOf(member) + 1) % MEMBERS).kafka().held;
        if (!held.isEmpty() && member.kafka().hasSession()) {
            var types = new TreeMap<>(Map.of(held.firstKey(), AcknowledgeType.ACCEPT));
            member.compare(
                    "ShareAcknowledge of a foreign record", types, one -> one.acknowledge(types));
        }
    }

    private void closeSession(Both<ShareMember> member) {
        boolean releasesRecords = !member.kafka().held.isEmpty();
        member.compare(
                "ShareAcknowledge that closes "
                        + (member.kafka().hasSession() ? "a" : "no")
                        + " session",
                "member " + members.indexOf(member),
                ShareMember::closeSession);
        if (releasesRecords) {
            acceptReleased(member);
            closeSession(member);
        }
    }

    private static void heartbeat(Both<ShareMember> member, String situation, int epoch) {
        member.compare(
                "ShareGroupHeartbeat, " + situation,
                epoch,
                one -> Topic.nameOf(one.heartbeat(epoch).errorCode()));
    }

    private void configure(String key, Object value) {
        topics.compare(
                "IncrementalAlterConfigs",
                key,
                topic -> topic.configure(ConfigResource.Type.GROUP, key, value.toString()));
    }

    private void describe() {
        topics.compare("ShareGroupDescribe", "", ShareSequence::stateOf);
    }

    private void delete() {
        topics.compare("DeleteGroups", "", ShareSequence::deleteGroup);
    }

    private static String stateOf(Topic topic) {
        var request = new ShareGroupDescribeRequestData().setGroupIds(List.of(topic.name));
        var group =
                topic.cluster
                        .call(request, 1, ShareGroupDescribeResponseData.class)
                        .groups()
                        .get(0);
        return group.errorCode() == 0
                ? group.groupState() + " with " + group.members().size()
                : Topic.nameOf(group.errorCode());
    }

    private static String deleteGroup(Topic topic) {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of(topic.name));
        var reply = topic.cluster.call(request, 2, DeleteGroupsResponseData.class);
        return Topic.nameOf(reply.results().find(topic.name).errorCode());
    }
}
