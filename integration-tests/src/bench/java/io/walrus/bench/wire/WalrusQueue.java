package io.walrus.bench.wire;

import static io.walrus.bench.wire.CloudRows.ENTRY_BYTES;
import static io.walrus.bench.wire.CloudRows.GROUP;
import static io.walrus.bench.wire.CloudRows.TOPIC;
import static io.walrus.bench.wire.ClusterRows.expectOk;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collections;

/** A topic and a group on three nodes, driven over plain sockets. */
final class WalrusQueue implements CloudRows.WorkQueue {
    private static final String QUEUE = TOPIC + " " + GROUP;
    private static final String PUT = "PUT " + TOPIC + " " + "x".repeat(ENTRY_BYTES);
    private static final String TAKEN = "OK 1 ";
    private static final int RECEIPT_BYTES = 16;

    private final ClusterRows.Three nodes;
    private final Driver producer;
    private final Driver worker;

    WalrusQueue(WireBench.Setting setting, Hosts hosts) throws Exception {
        nodes = new ClusterRows.Three(setting, "each", 3, hosts);
        producer = nodes.atLeaderOf(TOPIC);
        expectOk("GROUPSET", producer.ask("GROUPSET " + QUEUE + " 1 0 0 dead"));
        long topicId = new JsonObject(producer.ask("GROUP " + QUEUE)).getLong("topic_id");
        worker = nodes.atLeaderOf("__group." + topicId + "." + GROUP);
    }

    @Override
    public void append(int count) throws IOException {
        for (String reply : producer.ask(Collections.nCopies(count, PUT))) {
            expectOk("PUT", reply);
        }
    }

    @Override
    public void work() throws IOException {
        byte[] taken = worker.exchange(Driver.frame("TAKE " + QUEUE + " 1 65536 30000 10000"));
        expectOk("TAKE", new String(taken, US_ASCII));
        byte[] head = ("ACK " + QUEUE + " 1 ").getBytes(US_ASCII);
        int length = head.length + Integer.BYTES + RECEIPT_BYTES;
        ByteBuffer ack =
                ByteBuffer.allocate(Integer.BYTES + length)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(length)
                        .put(head)
                        .putInt(RECEIPT_BYTES)
                        .put(taken, TAKEN.length() + Integer.BYTES, RECEIPT_BYTES);
        expectOk("ACK", worker.send(ack.array()));
    }

    @Override
    public void close() throws IOException {
        try (nodes) {
            producer.close();
            worker.close();
        }
    }
}
