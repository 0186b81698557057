package io.walrus.it.simulation;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A native transactional producer for a {@link Script}. Each call insists until it succeeds. */
final class ScriptedProducer {

    static final int TIMEOUT_MILLIS = 60_000;

    private final Script script;
    private final Map<String, Integer> sequences = new HashMap<>();
    private TransactionalProducer epoch;

    ScriptedProducer(Script script, String id) {
        this(script, id, TIMEOUT_MILLIS);
    }

    ScriptedProducer(Script script, String id, int timeoutMillis) {
        this.script = script;
        this.epoch =
                epochIn(id, script.clients.insist(new TransactionCommand.Init(id, timeoutMillis)));
    }

    TransactionalProducer epoch() {
        return epoch;
    }

    void append(String partition, String value) {
        append(partition, TopicRecord.of(Buffer.buffer(value)));
    }

    void append(String partition, TopicRecord record) {
        script.clients.insist(nextAppend(partition, record));
    }

    /** Numbers a record, for a test that sends the request itself. */
    Command nextAppend(String partition, TopicRecord record) {
        int sequence = sequences.merge(partition, 1, Integer::sum) - 1;
        return new TransactionCommand.AppendRecords(
                partition, 0, epoch, true, sequence, List.of(RecordFormat.encode(record)));
    }

    void commit() {
        end(true);
    }

    void abort() {
        end(false);
    }

    void end(boolean commits) {
        epoch =
                epochIn(
                        epoch.id(),
                        script.clients.insist(new TransactionCommand.End(epoch, commits)));
        sequences.clear();
    }

    static TransactionalProducer epochIn(String id, Reply reply) {
        var json = new JsonObject(((Reply.Json) reply).text());
        return new TransactionalProducer(id, json.getLong("producer"), json.getInteger("epoch"));
    }
}
