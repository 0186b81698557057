package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * One connection that sends the same batch to one partition again and again. Sixty of Kafka's own
 * producers would use up two processors. One thread.
 */
final class PreparedProducer implements Closeable {

    private static final short VERSION = 12;
    private static final int RECORD_BYTES = 1_000;
    private static final int TIMEOUT_MILLIS = 60_000;

    private final RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, VERSION, "bench", 1);
    private final Socket socket;
    private final DataInputStream in;
    private final byte[] frame;
    private final int batchBytes;

    PreparedProducer(int port, String topic, int partition, int records, Random random)
            throws IOException {
        var events = new SimpleRecord[records];
        Arrays.setAll(
                events,
                i ->
                        new SimpleRecord(
                                System.currentTimeMillis(),
                                PerfTools.orderEvent(random, RECORD_BYTES).getBytes(UTF_8)));
        MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, events);
        var data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MILLIS);
        data.topicData()
                .add(
                        new TopicProduceData()
                                .setName(topic)
                                .setPartitionData(
                                        List.of(
                                                new PartitionProduceData()
                                                        .setIndex(partition)
                                                        .setRecords(batch))));
        byte[] request =
                Utils.toArray(new ProduceRequest(data, VERSION).serializeWithHeader(header));
        frame =
                ByteBuffer.allocate(Integer.BYTES + request.length)
                        .putInt(request.length)
                        .put(request)
                        .array();
        batchBytes = batch.sizeInBytes();
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new DataInputStream(socket.getInputStream());
    }

    /** Returns the size of the batch once it is acknowledged, and fails if it is refused. */
    int send() throws IOException {
        socket.getOutputStream().write(frame);
        byte[] reply = in.readNBytes(in.readInt());
        for (Errors error :
                AbstractResponse.parseResponse(ByteBuffer.wrap(reply), header)
                        .errorCounts()
                        .keySet()) {
            error.maybeThrow();
        }
        return batchBytes;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
