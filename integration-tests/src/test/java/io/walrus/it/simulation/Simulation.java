package io.walrus.it.simulation;

import io.walrus.it.history.Defect;
import io.walrus.it.history.HistoryChecker;
import io.walrus.it.history.Violation;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.segment.scrub.ScrubOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One run: clients use some topics while faults come and go. Then the faults stop, the cluster must
 * repair itself and serve everything, and the history checker judges what the clients saw.
 */
final class Simulation {

    private static final int FAULT_MILLIS = 15_000;

    /** Is shorter, to make up for the processor time of the uploads. */
    private static final int TIERED_FAULT_MILLIS = 12_000;

    private static final int DRAIN_MILLIS_MAX = 60_000;
    private static final int QUIET_TOPICS = 20;

    /**
     * @param failures the broken promises; empty if the run passed
     * @param fingerprint the same for every run of a seed
     */
    record Result(
            long seed,
            Setup setup,
            List<String> failures,
            int operations,
            long fingerprint,
            Set<String> batchEvents,
            Set<String> tieringCommands) {}

    private final Timeline time;
    private final Cluster cluster;
    private final Clients clients;
    private final List<TopicClients> topics = new ArrayList<>();
    private final List<Workers> groups = new ArrayList<>();
    private final List<RecordClients> partitions = new ArrayList<>();
    private final List<KafkaPartition> kafka = new ArrayList<>();
    private final List<KafkaEpochs> impatient = new ArrayList<>();
    private final Optional<Backups> backups;
    private Optional<KafkaPorts> kafkaPorts = Optional.empty();

    private Simulation(Timeline time, boolean hasBackups, boolean scrubs) {
        this.time = time;
        this.cluster = new Cluster(time, Setup.choose(time));
        cluster.scrubbing = new ScrubOptions(scrubs ? 2_000 : 0, 2 << 20);
        this.clients = new Clients(cluster);
        this.backups =
                hasBackups && !cluster.setup.mayLoseWrites()
                        ? Optional.of(new Backups(clients))
                        : Optional.empty();
    }

    /**
     * @param trace receives a line for each fault, metadata change, log message and reply
     */
    static Result run(long seed, Optional<Consumer<String>> trace) {
        var time = new Timeline(seed, trace);
        ProductionLog.follow(time);
        var simulation = new Simulation(time, seed % 7 == 1, seed % 11 == 3 || seed % 11 == 10);
        time.note(simulation.cluster.setup.toString());
        if (isTiered(seed)) {
            TieringChecks.attach(simulation.cluster, new SimulatedStore(time));
        }
        try {
            // Restoring single topics needs the newest level.
            simulation.run(
                    seed % 3 != 0 || simulation.backups.isPresent(),
                    seed % 5 == 4,
                    seed % 5 == 2,
                    seed % 4 == 1,
                    seed % 9 == 2 || seed % 9 == 5,
                    seed % 13 == 4 || seed % 13 == 6);
        } catch (RuntimeException | AssertionError thrown) {
            var stack = new StringWriter();
            thrown.printStackTrace(new PrintWriter(stack));
            time.fail(
                    thrown instanceof AssertionError
                            ? String.valueOf(thrown.getMessage())
                            : stack.toString());
        }
        simulation.backups.ifPresent(Backups::close);
        return new Result(
                seed,
                simulation.cluster.setup,
                time.failures(),
                simulation.clients.history.history().operations().size(),
                time.fingerprint(),
                simulation.cluster.batches.observed,
                simulation.cluster.tiering.map(checks -> checks.commands).orElse(Set.of()));
    }

    /** The modulus is coprime to those of the other workloads, so all combinations occur. */
    static boolean isTiered(long seed) {
        return Set.of(2L, 8L, 10L, 15L).contains(seed % 17);
    }

    private void run(
            boolean isNew,
            boolean hasDelays,
            boolean hasHoles,
            boolean isCompacted,
            boolean hasTransactions,
            boolean hasUsers) {
        var convergence = new Convergence(cluster);
        if (isNew) {
            cluster.consensus.useFeatureLevel(FeatureLevel.NEWEST);
        }
        cluster.batches.enable();
        cluster.start();
        convergence.await();
        boolean needsNewest = isCompacted || cluster.tiering.isPresent();
        if (!isNew && (needsNewest || time.chance(0.5))) {
            int level =
                    needsNewest
                            ? FeatureLevel.NEWEST
                            : time.between(FeatureLevel.BATCHES, FeatureLevel.NEWEST);
            time.afterMillis(time.between(0, FAULT_MILLIS), () -> cluster.levels.keepAsking(level));
        }
        useOrdinaryTopic();
        Optional<TransactionWorkload> transactions = Optional.empty();
        if (hasTransactions) {
            transactions =
                    Optional.of(
                            new TransactionWorkload(
                                    clients,
                                    time.chance(0.5)
                                            ? Optional.of(kafkaPorts())
                                            : Optional.empty()));
        } else if (time.chance(0.3)) {
            useManyQuietTopics();
        } else {
            useFewBusyTopics();
        }
        // An unsynced power cut may take the records whose delivery is checked.
        Optional<Jobs> jobs =
                hasDelays && !cluster.setup.mayLoseWrites()
                        ? Optional.of(new Jobs(clients, "reminders", Setup.REPLICAS))
                        : Optional.empty();
        Optional<SparseTopic> sparse =
                hasHoles && backups.isEmpty() && !cluster.setup.mayLoseWrites()
                        ? Optional.of(new SparseTopic(clients))
                        : Optional.empty();
        Optional<CompactedTopic> compacted =
                isCompacted ? Optional.of(useCompactedTopic()) : Optional.empty();
        backups.ifPresent(operator -> operator.start(compacted));
        // Simulated connections do not serve the verb with which a backup reads the policy.
        Optional<PolicyChanges> users =
                hasUsers && backups.isEmpty()
                        ? Optional.of(new PolicyChanges(clients))
                        : Optional.empty();
        Optional<TieredTopics> tiered =
                cluster.tiering.map(checks -> new TieredTopics(clients, topics.get(0)));
        new Faults(cluster).runFor(tiered.isPresent() ? TIERED_FAULT_MILLIS : FAULT_MILLIS);
        clients.stop();
        tiered.ifPresent(TieredTopics::heal);
        time.runUntil(clients::isIdle, DRAIN_MILLIS_MAX);
        // Late ACKs and delayed requests still arrive.
        time.runFor(Network.DELAY_MILLIS_MAX);
        convergence.await();
        topics.forEach(topic -> clients.await(topic.create()));
        convergence.await();

        clients.history.mustWork("all faults");
        topics.forEach(this::writeAndDrain);
        partitions.forEach(RecordClients::finish);
        kafka.forEach(KafkaPartition::finish);
        groups.forEach(group -> group.drain(DRAIN_MILLIS_MAX));
        jobs.ifPresent(Jobs::check);
        transactions.ifPresent(TransactionWorkload::check);
        sparse.ifPresent(SparseTopic::check);
        compacted.ifPresent(CompactedTopic::finish);
        backups.ifPresent(Backups::check);
        convergence.await();
        cluster.tiering.ifPresent(TieringChecks::awaitUploads);
        StoredStreams.awaitSettled(cluster);
        NodeHealthCheck.awaitHealthy(cluster);
        topics.forEach(topic -> cluster.machines.forEach(topic::scan));
        partitions.forEach(RecordClients::check);
        kafka.forEach(KafkaPartition::check);
        impatient.forEach(KafkaEpochs::check);
        compacted.ifPresent(CompactedTopic::check);
        users.ifPresent(PolicyChanges::check);
        tiered.ifPresent(TieredTopics::check);
        cluster.awaitUnusedMemory();
        HistoryChecker.check(clients.history.history()).stream()
                .filter(this::isPromised)
                .forEach(violation -> time.fail(violation.toString()));
    }

    /**
     * Without a sync for each append, a power cut may take any of the last writes, but must not
     * stop anything.
     */
    private boolean isPromised(Violation violation) {
        return !cluster.setup.mayLoseWrites() || violation.defect() == Defect.NOT_RECOVERED;
    }

    private TopicClients topic(String name) {
        var topic = new TopicClients(clients, name);
        clients.insist(new Command.Register(name));
        clients.repeat(400, topic::append);
        clients.repeat(250, topic::get);
        topics.add(topic);
        return topic;
    }

    private Workers group(String topic, boolean isByKey, int deliveriesMax) {
        var group = new Workers(clients, topic, isByKey, deliveriesMax);
        group.create();
        clients.repeat(500, group::work);
        clients.repeat(500, group::work);
        groups.add(group);
        return group;
    }

    private void useFewBusyTopics() {
        useTopicWithRetention();
        // Runs without records may stay below feature level 6.
        boolean hasRecords = time.chance(0.6);
        if (hasRecords) {
            usePartitionedTopic();
        }
        if (!hasRecords || time.chance(0.4)) {
            useTopicThatIsRecreated();
        }
    }

    /** A failure interrupts many segments at once, and finds others that were never used. */
    private void useManyQuietTopics() {
        List<TopicClients> quiet = new ArrayList<>();
        for (int number = 0; number < QUIET_TOPICS; number++) {
            var topic = new TopicClients(clients, "quiet-" + number);
            clients.insist(new Command.Register(topic.topic));
            if (time.chance(0.7)) {
                clients.await(topic.append());
            }
            quiet.add(topic);
        }
        topics.addAll(quiet);
        clients.repeat(400, () -> time.oneOf(quiet).append());
        clients.repeat(400, () -> time.oneOf(quiet).get());
        clients.repeat(1_000, () -> time.oneOf(quiet).appendOnce());
        clients.repeat(3_000, () -> time.oneOf(quiet).roll());
    }

    private void useOrdinaryTopic() {
        TopicClients topic = topic("orders");
        clients.repeat(600, topic::appendOnce);
        clients.repeat(1_500, topic::appendBatch);
        cluster.machines.forEach(node -> clients.repeat(600, () -> topic.follow(node)));
        clients.repeat(8_000, topic::roll);
        Workers group = group(topic.topic, false, time.oneOf(List.of(0, 1, 2)));
        clients.repeat(5_000, group::redrive);
    }

    private void useTopicWithRetention() {
        TopicClients topic = topic("clicks");
        var rule = new Retention(0, 0, time.between(8, 60), time.chance(0.6));
        group(topic.topic, rule.unread(), 0);
        clients.history.retention(topic.topic, rule.entries(), rule.unread());
        clients.insist(new Command.Keep(topic.topic, Optional.of(rule)));
    }

    private void useTopicThatIsRecreated() {
        TopicClients topic = topic("scratch");
        Workers group = group(topic.topic, false, 0);
        clients.repeat(6_000, topic::recreate);
        clients.repeat(12_000, group::delete);
    }

    private void usePartitionedTopic() {
        clients.insist(new RecordCommand.Partitions("payments", 2));
        RecordClients shared = partition(0);
        clients.repeat(900, shared.newProducer()::send);
        clients.repeat(2_000, shared::appendUnnumbered);
        RecordClients trimmed = partition(1);
        clients.repeat(5_000, trimmed::trim);
        if (time.chance(0.5)) {
            useKafka(shared, trimmed);
        }
    }

    private CompactedTopic useCompactedTopic() {
        var topic = new CompactedTopic(clients);
        topic.start();
        if (time.chance(0.5)) {
            topic.useKafka(kafkaPorts());
        }
        return topic;
    }

    private KafkaPorts kafkaPorts() {
        kafkaPorts = kafkaPorts.or(() -> Optional.of(new KafkaPorts(cluster)));
        return kafkaPorts.get();
    }

    private void useKafka(RecordClients shared, RecordClients trimmed) {
        KafkaPorts ports = kafkaPorts();
        kafka.add(new KafkaPartition(shared, ports));
        kafka.add(new KafkaPartition(trimmed, ports));
        var writer = new KafkaWriter(kafka.get(0));
        clients.repeat(900, shared.newProducer(writer)::send);
        clients.repeat(3_000, writer::sendUnnumbered);
        if (time.chance(0.6)) {
            var producer = new KafkaEpochs(kafka.get(0));
            impatient.add(producer);
            clients.repeat(1_200, producer::send);
            clients.repeat(2_000, producer::sendLate);
        }
        for (KafkaPartition partition : kafka) {
            KafkaReader reader = partition.newReader();
            if (time.chance(0.5)) {
                reader.subscribe();
            }
            clients.repeat(600, reader::poll);
            clients.repeat(300, reader::commit);
        }
        clients.repeat(3_000, ports::squeezeMemory);
    }

    private RecordClients partition(int number) {
        var partition = new RecordClients(clients, "payments", number);
        clients.repeat(900, partition.newProducer()::send);
        clients.repeat(800, partition::follow);
        clients.repeat(1_000, partition::locate);
        clients.repeat(8_000, partition::roll);
        partitions.add(partition);
        return partition;
    }

    private void writeAndDrain(TopicClients topic) {
        clients.await(topic.append());
        Reply reply = clients.await(topic.get());
        while (reply instanceof Reply.OkPayload) {
            reply = clients.await(topic.get());
        }
    }
}
