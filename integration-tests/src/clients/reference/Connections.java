import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends single requests to one cluster, and repeats only those that every client repeats. */
final class Connections {

    private static final int WAIT_MILLIS_MAX = 20_000;
    private static final int PAUSE_MILLIS_MAX = 100;

    static final Set<Errors> TEMPORARY =
            Set.of(
                    Errors.NOT_LEADER_OR_FOLLOWER,
                    Errors.NOT_COORDINATOR,
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    Errors.COORDINATOR_LOAD_IN_PROGRESS,
                    Errors.CONCURRENT_TRANSACTIONS,
                    Errors.NOT_ENOUGH_REPLICAS);

    private final List<Socket> sockets = new ArrayList<>();
    private int turn;

    /** Connects to the brokers on a comma-separated list of loopback ports. */
    Connections(String ports) throws IOException {
        for (String port : ports.split(",", -1)) {
            var socket = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(3 * WAIT_MILLIS_MAX);
            sockets.add(socket);
        }
    }

    /** The brokers take turns, which both finds the right one and exercises forwarding. */
    <T> T call(ApiMessage request, int version, Class<T> type) {
        AbstractResponse response =
                poll(
                        () -> send(sockets.get(turn++ % sockets.size()), request, (short) version),
                        reply -> Collections.disjoint(reply.errorCounts().keySet(), TEMPORARY));
        return type.cast(response.data());
    }

    /** Sends a request that cannot be repeated, such as one with the epoch of a share session. */
    <T> T callOnce(ApiMessage request, int version, Class<T> type) {
        return type.cast(send(sockets.get(0), request, (short) version).data());
    }

    /** Returns the first final value, or the latest one when the time is up. */
    static <T> T poll(Supplier<T> read, Predicate<T> isFinal) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS_MAX);
        T value = read.get();
        long pauseMillis = 1;
        while (!isFinal.test(value) && deadline - System.nanoTime() > 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
            pauseMillis = Math.min(2 * pauseMillis, PAUSE_MILLIS_MAX);
            value = read.get();
        }
        return value;
    }

    private AbstractResponse send(Socket socket, ApiMessage request, short version) {
        var header = new RequestHeader(ApiKeys.forId(request.apiKey()), version, "reference", turn);
        ByteBuffer body =
                RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
        var frame = ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body);
        try {
            socket.getOutputStream().write(frame.array());
            var in = new DataInputStream(socket.getInputStream());
            return AbstractResponse.parseResponse(
                    ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
        } catch (IOException failed) {
            throw new UncheckedIOException(
                    "port %d did not answer %s".formatted(socket.getPort(), request), failed);
        }
    }
}
