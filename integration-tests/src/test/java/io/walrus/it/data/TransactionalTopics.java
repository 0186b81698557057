package io.walrus.it.data;

import static io.walrus.it.data.AcknowledgedEntries.withLength;
import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.it.kafka.KafkaClients;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The topics that use what 0.3.0 added: transactions, compaction, compression, delegated cursors
 * and the configs of Kafka groups. A release {@linkplain #write writes} them, and every later
 * version must pass the {@linkplain #check check}.
 */
final class TransactionalTopics {
    static final List<String> NAMES = List.of("payments", "invoices", "prices", "pages", "ticks");

    /** Where the delegated cursor is in the backup. */
    static final int CURSOR_AT_BACKUP = 50;

    /** Where the delegated cursor is when the nodes are killed. */
    static final int CURSOR_AT_KILL = 100;

    private static final int TIMEOUT_MILLIS = 900_000;
    private static final List<String> PAGES =
            IntStream.range(0, 10).mapToObj(n -> ("page " + n).repeat(320)).toList();
    private static final TopicPartition INVOICES = new TopicPartition("invoices", 0);
    private static final ConfigResource GROUP =
            new ConfigResource(ConfigResource.Type.GROUP, "audit");
    private static final ConfigEntry SESSION =
            new ConfigEntry("consumer.session.timeout.ms", "50000");

    private final FixedCluster members;
    private final KafkaClients kafka;
    private final AtomicInteger cursor = new AtomicInteger();

    TransactionalTopics(FixedCluster members) {
        this.members = members;
        this.kafka = members.kafka();
    }

    /** Leaves one native transaction and one of Kafka open. */
    void write() throws Exception {
        for (String topic : NAMES) {
            members.ok("REGISTER " + topic);
        }
        members.ok(
                "APPENDB ticks "
                        + CURSOR_AT_KILL
                        + " "
                        + withLength("tick").repeat(CURSOR_AT_KILL));
        writeCompressed();
        writeCompacted();
        writeNativeTransactions();
        writeKafkaTransactions();
    }

    private void writeCompressed() throws IOException {
        for (String page : PAGES) {
            members.ok("PUT pages " + page);
        }
        members.ok("ROLL pages");
        await().atMost(TIMEOUT)
                .until(
                        () -> new JsonObject(ask("USAGE pages")),
                        usage -> usage.getLong("stored_bytes") < usage.getLong("bytes") / 2);
    }

    /** The tombstone must not have expired when the files are opened. */
    private void writeCompacted() throws IOException {
        putPrices("a:1", "b:1", "c:1");
        putPrices("a:2", "d:1");
        members.run("put", "prices", "--record-key", "b", "--null");
        putPrices("d:2");
        members.ok(
                "CONFIG prices cleanup.policy=compact min.cleanable.dirty.ratio=0 delete.retention.ms="
                        + Duration.ofDays(100_000).toMillis());
        awaitPrices("2 c=1", "3 a=2", "5 b=null", "6 d=2");
    }

    /** Each transaction appends, moves a cursor and acknowledges the next invoice. */
    private void writeNativeTransactions() throws IOException {
        members.ok("GROUPSET invoices paying 1 0 0 letters");
        end(begin("committed"), "commit");
        end(begin("aborted"), "abort");
        String committed = begin("committed-later");
        String aborted = begin("aborted-later");
        members.ok("ROLL payments");
        end(committed, "commit");
        end(aborted, "abort");
        begin("open");
        members.ok("ROLL payments");
    }

    /** Returns the words that name the transaction in a request. */
    private String begin(String id) throws IOException {
        members.ok("PUT invoices " + id);
        Delivery invoice = Delivery.parse(ask("TAKE invoices paying 1 1000 600000 30000")).get(0);
        String producer = init(id);
        append(producer, id);
        members.ok("TXCURSOR invoices %s 1 1 %s".formatted(id, producer));
        members.ok("TXACK invoices paying %s 1 %s".formatted(producer, invoice.receipt("")));
        return producer;
    }

    private void writeKafkaTransactions() throws Exception {
        var producer = kafkaProducer();
        try (var consumer = kafka.consumer(Map.of("group.id", GROUP.name()));
                Admin admin = kafka.admin()) {
            for (int offset = 1; offset <= 2; offset++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("payments", "kafka " + offset)).get();
                producer.sendOffsetsToTransaction(
                        Map.of(INVOICES, new OffsetAndMetadata(offset)), consumer.groupMetadata());
                if (offset == 1) {
                    producer.commitTransaction();
                }
            }

            var change = new AlterConfigOp(SESSION, AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(GROUP, List.of(change))).all().get();
        } finally {
            // A graceful close would abort the transaction.
            producer.close(Duration.ZERO);
        }
        assertThat(new JsonObject(ask("TXSTATE payments")).getJsonArray("open")).hasSize(2);
    }

    /** Commits at a pace that has the cursor delegated, which it stays for ten seconds. */
    void moveCursorTo(int offset) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(
                        () -> {
                            members.ok("COMMIT ticks reader 1 " + cursor.incrementAndGet());
                            return cursor.get() == offset;
                        });
    }

    /** Checks that everything is there, and that transactions and compaction continue. */
    void check(int cursorOffset) throws Exception {
        assertThat(ask("CURSOR ticks reader")).isEqualTo("OK 1 " + cursorOffset);
        assertThat(values("pages")).isEqualTo(PAGES);
        awaitPrices("2 c=1", "3 a=2", "5 b=null", "6 d=2");
        putPrices("c:2");
        checkTransactions();
        checkKafkaGroup();
        awaitPrices("3 a=2", "5 b=null", "6 d=2", "7 c=2");
    }

    /** Taking their ids aborts the open transactions, unless they have timed out already. */
    private void checkTransactions() throws IOException {
        kafkaProducer().close();
        String producer = init("open");
        append(producer, "continued");
        end(producer, "commit");
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThat(values("payments"))
                                        .containsExactly(
                                                "committed",
                                                "committed-later",
                                                "kafka 1",
                                                "continued"));
        for (String id :
                List.of("committed", "committed-later", "aborted", "aborted-later", "open")) {
            assertThat(ask("CURSOR invoices " + id))
                    .as(id)
                    .isEqualTo(id.startsWith("committed") ? "OK 1 1" : "OK 1 0");
        }
        var group = new JsonObject(ask("GROUP invoices paying"));
        assertThat(group.getInteger("waiting") + group.getInteger("taken"))
                .as("%s", group)
                .isEqualTo(3);
    }

    private void checkKafkaGroup() throws Exception {
        try (Admin admin = kafka.admin()) {
            assertThat(
                            admin.listConsumerGroupOffsets(GROUP.name())
                                    .partitionsToOffsetAndMetadata()
                                    .get()
                                    .values())
                    .extracting(OffsetAndMetadata::offset)
                    .containsExactly(1L);
            assertThat(admin.describeConfigs(List.of(GROUP)).all().get().values())
                    .extracting(config -> config.get(SESSION.name()).value())
                    .containsExactly(SESSION.value());
        }
    }

    private void putPrices(String... records) throws IOException {
        for (String record : records) {
            String[] parts = record.split(":", 2);
            members.run("put", "prices", "--record-key", parts[0], parts[1]);
        }
        members.ok("ROLL prices");
    }

    private void awaitPrices(String... expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () ->
                                assertThat(kafka.readAll("prices", 0))
                                        .extracting(
                                                one ->
                                                        one.offset()
                                                                + " "
                                                                + one.key()
                                                                + "="
                                                                + one.value())
                                        .containsExactly(expected));
    }

    private List<String> values(String topic) throws IOException {
        return members.run("tail", topic, "--from", "beginning").lines().toList();
    }

    private KafkaProducer<String, String> kafkaProducer() {
        var producer =
                kafka.producer(
                        Map.of(
                                "transactional.id",
                                "kafka",
                                "transaction.timeout.ms",
                                TIMEOUT_MILLIS));
        producer.initTransactions();
        return producer;
    }

    private String init(String id) throws IOException {
        var reply = new JsonObject(ask("TXINIT " + id + " " + TIMEOUT_MILLIS));
        return id + " " + reply.getLong("producer") + " " + reply.getInteger("epoch");
    }

    private void append(String producer, String value) throws IOException {
        members.ok(
                "TXAPPEND payments 0 %s join 0 1 %s".formatted(producer, withLength("\0" + value)));
    }

    private void end(String producer, String outcome) throws IOException {
        assertThat(ask("TXEND " + producer + " " + outcome)).startsWith("{");
    }

    private String ask(String request) throws IOException {
        return members.askUntilThereIsALeader(0, request);
    }
}
