package io.walrus.node.adapter.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** A blocking connection to a Kafka port of this machine, which sends exactly what it is given. */
public class BlockingClient implements AutoCloseable {

    private final Socket socket;
    final DataInputStream in;
    private final Deque<RequestHeader> unanswered = new ArrayDeque<>();
    private int correlationId;

    BlockingClient(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        in = new DataInputStream(socket.getInputStream());
    }

    public <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> reply)
            throws IOException {
        send(request, version);
        return receive(reply);
    }

    /** Sends a request whose reply is read later with {@link #receive}. */
    public void send(ApiMessage request, int version) throws IOException {
        var header = header(request, version, ++correlationId);
        unanswered.add(header);
        write(frame(header, request));
    }

    /** Reads the next reply, and checks that it belongs to the oldest unanswered request. */
    public <T extends ApiMessage> T receive(Class<T> type) throws IOException {
        return type.cast(AbstractResponse.parseResponse(readFrame(), unanswered.remove()).data());
    }

    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    public ByteBuffer readFrame() throws IOException {
        return ByteBuffer.wrap(in.readNBytes(in.readInt()));
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    static RequestHeader header(ApiMessage request, int version, int correlationId) {
        return new RequestHeader(
                ApiKeys.forId(request.apiKey()), (short) version, "walrus", correlationId);
    }

    static byte[] frame(RequestHeader header, ApiMessage request) {
        ByteBuffer body =
                RequestUtils.serialize(
                        header.data(), header.headerVersion(), request, header.apiVersion());
        return ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array();
    }
}
