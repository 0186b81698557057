package io.walrus.node.operation.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One transaction, sent as plain requests. */
public final class RawTransaction {
    private final WalrusClient client;
    private final TransactionalProducer producer;
    private final Map<String, Integer> sent = new HashMap<>();

    public RawTransaction(WalrusClient client, String id) {
        this.client = client;
        var epoch =
                new JsonObject(
                        ((Reply.Json) require(new TransactionCommand.Init(id, 600_000))).text());
        this.producer =
                new TransactionalProducer(id, epoch.getLong("producer"), epoch.getInteger("epoch"));
    }

    public TransactionalProducer producer() {
        return producer;
    }

    /** Appends records whose keys equal their values. */
    public RawTransaction append(String partition, String... values) {
        int sequence = sent.merge(partition, values.length, Integer::sum) - values.length;
        List<Buffer> records =
                Stream.of(values)
                        .map(value -> RecordFormat.encode(TopicRecord.of(value, value)))
                        .toList();
        require(
                new TransactionCommand.AppendRecords(
                        partition, 0, producer, true, sequence, records));
        return this;
    }

    /** Returns once the markers are stored, for which taking the id again waits. */
    public void end(boolean commits) {
        require(new TransactionCommand.End(producer, commits));
        require(new TransactionCommand.Init(producer.id(), 600_000));
    }

    /** Returns the producer as the arguments of a request. */
    public String words() {
        return producer.id() + " " + producer.producerId() + " " + producer.epoch();
    }

    Reply require(Command request) {
        Reply reply = NodeFixture.await(client.send(request));
        assertThat(reply).isNotInstanceOf(Reply.Err.class);
        return reply;
    }
}
