package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A {@link BlockingClient} with helpers for malformed and partial requests. */
public final class RawKafkaClient extends BlockingClient {
    public RawKafkaClient(int port) throws IOException {
        super(port);
    }

    /** Returns the frame of a request, for {@link #write}. */
    public static byte[] frame(ApiMessage request, int version) {
        return frame(header(request, version, 0), request);
    }

    /**
     * Returns a request that appends batches to a topic's first partition, with {@code acks=all}.
     */
    public static ProduceRequestData produceRequest(String topic, MemoryRecords... batches) {
        var data = new ProduceRequestData.TopicProduceData().setName(topic);
        for (MemoryRecords batch : batches) {
            data.partitionData()
                    .add(new ProduceRequestData.PartitionProduceData().setRecords(batch));
        }
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData().add(data);
        return request;
    }

    /** Starts a SASL/PLAIN exchange. */
    public void handshake() throws IOException {
        call(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1, ApiMessage.class);
    }

    public RawKafkaClient logIn(String user, String password) throws IOException {
        handshake();
        byte[] message = ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
        var login = new SaslAuthenticateRequestData().setAuthBytes(message);
        assertThat(call(login, 2, SaslAuthenticateResponseData.class).errorCode()).isZero();
        return this;
    }

    /** Waits for the next byte, and returns whether the node closed the connection instead. */
    public boolean isClosedByNode() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException reset) {
            return true;
        }
    }

    static MemoryRecords records(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) (i % 251);
        }
        return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes));
    }

    static byte[] join(byte[]... parts) {
        var all = ByteBuffer.allocate(Arrays.stream(parts).mapToInt(part -> part.length).sum());
        Arrays.stream(parts).forEach(all::put);
        return all.array();
    }
}
