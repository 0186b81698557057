package io.walrus.it.upgrade;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static io.walrus.it.kafka.NativeRecords.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.RetryPolicy;
import io.walrus.client.WalrusClient;
import io.walrus.it.cluster.FaultyCluster;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Uses native and Kafka transactions in a cluster that a released version has created. */
final class TransactionsAfterUpgrade implements AutoCloseable {
    static final String TOPIC = "payments";

    private static final String ID = "native";
    private static final int TIMEOUT_MILLIS = 300_000;

    private final Vertx vertx = Vertx.vertx();
    private final FaultyCluster cluster;
    private final WalrusClient client;
    private final List<String> committed = new ArrayList<>();
    private @Nullable TransactionalProducer open;

    TransactionsAfterUpgrade(FaultyCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client(vertx, (int) TIMEOUT.toMillis());
    }

    /** A node that has just restarted may first answer that it has no leader. */
    void checkNativeRefusal(int node, String pattern) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThat(cluster.ask(node, "TXINIT " + ID + " " + TIMEOUT_MILLIS))
                                        .matches(pattern));
    }

    /** The producer chooses a node itself, and must fail without waiting for its timeout. */
    void checkKafkaRefusal(String text) {
        try (var producer = kafkaProducer()) {
            assertThatThrownBy(producer::initTransactions)
                    .isInstanceOf(KafkaException.class)
                    .isNotInstanceOf(TimeoutException.class)
                    .hasStackTraceContaining(text);
        }
    }

    /** Aborts and commits through each protocol, and returns the committed values. */
    List<String> abortAndCommit() {
        send(new Command.Register(TOPIC));
        TransactionalProducer aborted = begin("aborted");
        send(new Command.Roll(TOPIC));
        end(aborted, false);
        end(begin("from TXAPPEND"), true);
        try (var producer = kafkaProducer()) {
            producer.initTransactions();
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>(TOPIC, "aborted")))
                    .succeedsWithin(TIMEOUT);
            producer.abortTransaction();
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>(TOPIC, "from Kafka")))
                    .succeedsWithin(TIMEOUT);
            producer.commitTransaction();
        }
        return List.of("from TXAPPEND", "from Kafka");
    }

    /**
     * Commits the transaction that the last call left open, runs several others, and leaves the
     * next one open. Returns all values that these calls have committed.
     */
    List<String> commitAndBeginNext() {
        if (open != null) {
            end(open, true);
            committed.add("left open");
        }
        committed.addAll(abortAndCommit());
        open = begin("left open");
        return List.copyOf(committed);
    }

    /** Opens a native transaction with one record. */
    TransactionalProducer begin(String value) {
        var json =
                new JsonObject(
                        ((Reply.Json) send(new TransactionCommand.Init(ID, TIMEOUT_MILLIS)))
                                .text());
        var producer =
                new TransactionalProducer(ID, json.getLong("producer"), json.getInteger("epoch"));
        Buffer record = RecordFormat.encode(TopicRecord.of("key", value));
        send(new TransactionCommand.AppendRecords(TOPIC, 0, producer, true, 0, List.of(record)));
        return producer;
    }

    void end(TransactionalProducer producer, boolean commits) {
        send(new TransactionCommand.End(producer, commits));
    }

    private Reply send(Command command) {
        Reply reply = join(RetryPolicy.REPEATABLE.retry(vertx, () -> client.send(command)));
        assertThat(reply).as("the reply to %s", command).isNotInstanceOf(Reply.Err.class);
        return reply;
    }

    private KafkaProducer<String, String> kafkaProducer() {
        return new KafkaClients(cluster.kafkaBootstrapServers(), cluster.token())
                .producer(Map.of("transactional.id", "kafka"));
    }

    @Override
    public void close() {
        join(client.close().eventually(vertx::close));
    }
}
