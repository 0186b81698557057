import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * The random steps of one transactional id: regular requests, and repeated, stale and invalid ones.
 */
final class TransactionSteps {

    private static final int TIMEOUT_MILLIS = 900_000;
    private static final int SHORT_TIMEOUT_MILLIS = 1_000;
    private static final int UNKNOWN_EPOCH = Integer.MAX_VALUE;

    private final Both<Producer> producers;
    private final Producer.Versions versions;
    private final Random random;
    private final Supplier<List<SimpleRecord>> batches;
    private final PendingOffsets pending;
    private final List<Epoch> epochs = new ArrayList<>();

    /** What an epoch has done, according to Kafka's answers. */
    private static final class Epoch {
        final int index;
        final int[] sequences = new int[Topic.PARTITIONS];
        String role;
        String transaction = "unused";

        Epoch(int index, String role) {
            this.index = index;
            this.role = role;
        }
    }

    TransactionSteps(
            Both<Topic> topics,
            Producer.Versions versions,
            Random random,
            Supplier<List<SimpleRecord>> batches,
            PendingOffsets pending) {
        this.producers = topics.map(topic -> new Producer(topic, versions));
        this.versions = versions;
        this.random = random;
        this.batches = batches;
        this.pending = pending;
        sendAnything(new Epoch(UNKNOWN_EPOCH, "unregistered"));
        fence(TIMEOUT_MILLIS);
    }

    void step() {
        switch (random.nextInt(20)) {
            case 0 -> fence(TIMEOUT_MILLIS);
            case 1 -> bumpEpoch();
            case 2, 3, 4, 5 -> end(current(), random.nextInt(3) > 0);
            case 6, 7 -> sendAnything(epochs.get(Math.max(0, epochs.size() - 2)));
            case 8 -> sendAnything(epochs.get(random.nextInt(epochs.size())));
            case 9 -> sendAnything(current());
            case 10 -> sendInvalid();
            case 11, 12 -> {
                addOffsets(current());
                commitOffset(current());
            }
            default -> write();
        }
    }

    void endIfOpen() {
        if (isOpen()) {
            end(current(), random.nextBoolean());
        }
    }

    void timeOut() {
        fence(SHORT_TIMEOUT_MILLIS);
        // A single request, because a second one would race with the timeout.
        if (versions == Producer.Versions.V2) {
            produce(current(), 0, batches.get());
        } else {
            addPartition(current(), 0);
        }
        producers.compare(
                "DescribeTransactions after a timeout",
                versions,
                producer ->
                        Connections.poll(
                                producer::settledState, state -> !state.startsWith("Ongoing")));
        current().role = "expired";
        current().transaction = "aborted";
        for (int i = 0; i < 3; i++) {
            sendAnything(current());
        }
        fence(TIMEOUT_MILLIS);
    }

    /** Flink does this when it restores an old savepoint. */
    void repeatCommitAfterReuse() {
        Epoch saved = current();
        for (int reuse = 0; reuse < 10; reuse++) {
            write();
            end(current(), true);
            fence(TIMEOUT_MILLIS);
            end(saved, true);
        }
    }

    private void write() {
        Epoch epoch = current();
        int partition = random.nextInt(Topic.PARTITIONS);
        int sequence = epoch.sequences[partition];
        List<SimpleRecord> records = batches.get();
        addPartition(epoch, partition);
        produce(epoch, partition, records);
        switch (random.nextInt(30)) {
            case 0 ->
                    send(
                            "Produce with a gap",
                            epoch,
                            one -> one.produce(epoch.index, partition, sequence + 100, records));
            case 1, 2, 3, 4, 5 ->
                    send(
                            "Produce again",
                            epoch,
                            one -> one.produce(epoch.index, partition, sequence, records));
            default -> describe();
        }
    }

    private void sendAnything(Epoch epoch) {
        int partition = random.nextInt(Topic.PARTITIONS);
        switch (random.nextInt(6)) {
            case 0 -> addPartition(epoch, partition);
            case 1 -> addOffsets(epoch);
            case 2 -> produce(epoch, partition, batches.get());
            case 3 -> commitOffset(epoch);
            default -> end(epoch, random.nextBoolean());
        }
    }

    private void sendInvalid() {
        Epoch epoch = current();
        int timeoutMillis = random.nextBoolean() ? 0 : Integer.MAX_VALUE;
        switch (random.nextInt(5)) {
            case 0 ->
                    send(
                            "InitProducerId with an invalid timeout",
                            epoch,
                            one -> one.init(epoch.index, timeoutMillis));
            case 1 ->
                    send(
                            "AddPartitionsToTxn with an unknown partition",
                            epoch,
                            one -> one.addPartitions(epoch.index, List.of(0, Topic.PARTITIONS)));
            case 2 ->
                    send(
                            "TxnOffsetCommit with an unknown partition",
                            epoch,
                            one -> one.commitOffset(epoch.index, Topic.PARTITIONS, 0));
            default -> sendAnything(new Epoch(UNKNOWN_EPOCH, "foreign"));
        }
        describe();
    }

    private void fence(int timeoutMillis) {
        producers.compare("InitProducerId", versions, one -> one.init(Producer.NEW, timeoutMillis));
        startEpoch();
        List<Epoch> fenced = epochs.subList(0, epochs.size() - 1);
        fenced.forEach(epoch -> epoch.role = "fenced");
        // At a later time, Kafka would let this request abort the successor's open transaction.
        if (!fenced.isEmpty() && random.nextBoolean()) {
            init(fenced.get(fenced.size() - 1));
        }
        describe();
    }

    private void bumpEpoch() {
        // Clients abort before they ask for a new epoch.
        if (isOpen()) {
            end(current(), false);
        }
        Epoch before = current();
        init(before);
        startEpoch();
        if (random.nextBoolean()) {
            init(before);
        }
        describe();
    }

    private void init(Epoch epoch) {
        send("InitProducerId", epoch, one -> one.init(epoch.index, TIMEOUT_MILLIS));
    }

    private void startEpoch() {
        pending.end(versions, false);
        if (!epochs.isEmpty()) {
            current().transaction = isOpen() ? "aborted" : current().transaction;
            current().role = "earlier";
        }
        epochs.add(new Epoch(epochs.size(), "current"));
        producers.forEach(producer -> producer.adopt(current().index));
    }

    private void addPartition(Epoch epoch, int partition) {
        if (versions != Producer.Versions.V2
                && send(
                        "AddPartitionsToTxn",
                        epoch,
                        one -> one.addPartitions(epoch.index, List.of(partition)))) {
            epoch.transaction = "open";
        }
    }

    private void addOffsets(Epoch epoch) {
        if (versions != Producer.Versions.V2
                && send("AddOffsetsToTxn", epoch, one -> one.addOffsets(epoch.index))) {
            epoch.transaction = "open";
        }
    }

    private void produce(Epoch epoch, int partition, List<SimpleRecord> records) {
        if (send(
                "Produce",
                epoch,
                one -> one.produce(epoch.index, partition, epoch.sequences[partition], records))) {
            epoch.sequences[partition] += records.size();
            epoch.transaction = "open";
        }
    }

    private void commitOffset(Epoch epoch) {
        int partition = random.nextInt(Topic.PARTITIONS);
        int offset = random.nextInt(1_000);
        if (send(
                "TxnOffsetCommit",
                epoch,
                one -> one.commitOffset(epoch.index, partition, offset))) {
            pending.add(partition, versions);
            epoch.transaction = "open";
        }
    }

    private void end(Epoch epoch, boolean commits) {
        if (send(
                        commits ? "EndTxn commit" : "EndTxn abort",
                        epoch,
                        one -> one.end(epoch.index, commits))
                && epoch.role.equals("current")) {
            pending.end(versions, commits);
            epoch.transaction = commits ? "committed" : "aborted";
            if (versions == Producer.Versions.V2) {
                startEpoch();
            }
        }
        describe();
    }

    private void describe() {
        send(
                "DescribeTransactions",
                epochs.isEmpty() ? new Epoch(UNKNOWN_EPOCH, "unregistered") : current(),
                Producer::settledState);
    }

    /** Returns whether Kafka accepted the request. */
    private boolean send(String request, Epoch epoch, Function<Producer, Object> ask) {
        String situation =
                "%s, %s, %s, %s".formatted(request, versions, epoch.role, epoch.transaction);
        return producers
                .compare(situation, "epoch %d of %d".formatted(epoch.index, epochs.size() - 1), ask)
                .startsWith("NONE");
    }

    private boolean isOpen() {
        return current().transaction.equals("open");
    }

    private Epoch current() {
        return epochs.get(epochs.size() - 1);
    }
}
