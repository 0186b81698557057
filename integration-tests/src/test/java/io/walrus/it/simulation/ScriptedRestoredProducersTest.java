package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Producers that keep running while their topic is deleted and restored from an older backup. */
@SuppressWarnings("NullAway.Init") // JUnit sets the directory.
final class ScriptedRestoredProducersTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    @TempDir Path dir;

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void idempotentProducerSkipsTheLostNumbersOnce(boolean isKafka, boolean hasCheckpoint) {
        run(
                (script, ports) -> {
                    IntPredicate producer =
                            sequence ->
                                    isKafka
                                            ? produce(script, ports, sequence)
                                            : append(script, sequence);
                    assertThat(producer).accepts(0);
                    if (hasCheckpoint) {
                        roll(script);
                    }
                    assertThat(producer).accepts(1);
                    script.backUp(dir);
                    assertThat(producer).accepts(2, 3);

                    script.deleteAndRestore(dir);

                    assertThat(producer).accepts(1, 4, 4).rejects(6, 3);
                    roll(script);
                    assertThat(producer).rejects(6).accepts(4, 5);
                    assertThat(values(script)).containsExactly("0", "1", "4", "5");
                });
    }

    @Test
    void producerThatStartedAfterTheBackupContinuesAfterARollover() {
        run(
                (script, ports) -> {
                    script.append(List.of("old"));
                    script.backUp(dir);
                    assertThat(append(script, 0)).isTrue();

                    script.deleteAndRestore(dir);
                    script.append(List.of("new"));
                    roll(script);

                    assertThat(append(script, 1)).isTrue();
                });
    }

    @Test
    void newKafkaProducerDoesNotPassItsRefusedFirstBatch() {
        run(
                (script, ports) -> {
                    script.append(List.of("old"));
                    script.backUp(dir);
                    script.deleteAndRestore(dir);
                    script.compact();
                    time.runFor(200);
                    KafkaLink link = ports.connect(1);
                    TopicRecord keyless = TopicRecord.of(Buffer.buffer("0"));
                    assertThat(produce(script, ports, link, keyless, 0))
                            .isEqualTo(Errors.INVALID_RECORD);

                    assertThat(produce(script, ports, link, recordOf(1), 1))
                            .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
                    assertThat(produce(script, ports, link, recordOf(0), 0)).isEqualTo(NONE);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionalProducerAbortsWhatWasInterruptedAndContinues(boolean isVersion2) {
        run(
                (script, ports) -> {
                    var producer = new ScriptedKafkaProducer(script, ports, 1);
                    int produceVersion = isVersion2 ? 12 : 11;
                    int endVersion = isVersion2 ? 5 : 3;
                    producer.init();
                    begin(producer, "saved", produceVersion);
                    assertThat(producer.end(true, endVersion)).isEqualTo(NONE);
                    script.backUp(dir);
                    begin(producer, "first half", produceVersion);

                    script.deleteAndRestore(dir);

                    assertThat(producer.produce("second half", produceVersion)).isNotEqualTo(NONE);
                    assertThat(producer.end(false, endVersion)).isEqualTo(NONE);
                    begin(producer, "next", produceVersion);
                    assertThat(producer.end(true, endVersion)).isEqualTo(NONE);
                    assertThat(values(script)).containsExactly("saved", "next");
                });
    }

    @Test
    void nativeTransactionCannotSkipItsLostRecords() {
        run(
                (script, ports) -> {
                    var producer = new ScriptedProducer(script, "id");
                    producer.append(TOPIC, "saved");
                    producer.commit();
                    script.backUp(dir);
                    producer.append(TOPIC, "first half");

                    script.deleteAndRestore(dir);

                    Command rest = producer.nextAppend(TOPIC, TopicRecord.of("key", "second half"));
                    assertThat(send(script, rest)).isInstanceOf(Reply.Err.class);
                    producer.abort();
                    producer.append(TOPIC, "next");
                    producer.commit();
                    assertThat(values(script)).containsExactly("saved", "next");
                });
    }

    private static void begin(ScriptedKafkaProducer producer, String value, int version) {
        assertThat(producer.addPartitions(0)).containsOnly(NONE);
        assertThat(producer.produce(value, version)).isEqualTo(NONE);
    }

    private static Errors produce(
            Script script, KafkaPorts ports, KafkaLink link, TopicRecord record, int sequence) {
        var partition = new KafkaPartition(new RecordClients(script.clients, TOPIC, 0), ports);
        var batch = new RecordProducer.Batch(record);
        var numbers = new KafkaWriter.Numbers(7, 0, sequence);
        var sent = new KafkaWriter(partition).send(link, batch, numbers);
        return Errors.forCode(script.clients.await(sent).errorCode());
    }

    /** Returns false if the record is out of order. */
    private static boolean produce(Script script, KafkaPorts ports, int sequence) {
        Errors error = produce(script, ports, ports.connect(1), recordOf(sequence), sequence);
        assertThat(error).isIn(NONE, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        return error == NONE;
    }

    /** Likewise, for a native producer. */
    private static boolean append(Script script, int sequence) {
        var records = List.of(RecordFormat.encode(recordOf(sequence)));
        Reply reply = send(script, new RecordCommand.Append(TOPIC, 0, 7, sequence, records));
        if (reply instanceof Reply.Err err) {
            assertThat(err.code()).isEqualTo(ErrorCode.OUT_OF_ORDER);
        }
        return reply instanceof Reply.Place;
    }

    private static TopicRecord recordOf(int sequence) {
        return TopicRecord.of("key", String.valueOf(sequence));
    }

    private static Reply send(Script script, Command request) {
        return script.clients.await(script.clients.connect().send(request));
    }

    private void roll(Script script) {
        script.clients.insist(new Command.Roll(TOPIC));
        time.runFor(200);
    }

    private List<String> values(Script script) {
        time.runFor(500);
        return script.read(script.replicas().get(0));
    }

    private void run(BiConsumer<Script, KafkaPorts> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    steps.accept(script, ports);
                });
    }
}
