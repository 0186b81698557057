package io.walrus.node.command;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.adapter.spi.KafkaFrontEnd;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/**
 * What producers and consumers send most, over blocking sockets. Each round has new connections and
 * a new topic, because the JVM discards compiled code when it meets a case that it has not seen.
 */
final class WarmUpRequests {
    static final int REPEATS = 1_000;

    private static final String TOPIC = ScratchNodes.TOPIC;
    private static final String KAFKA_TOPIC = TOPIC + "-kafka";
    private static final Buffer PAYLOAD = Buffer.buffer(new byte[100]);
    private static final int BURST_EVERY = 50;
    private static final int BURST_ENTRIES = 200;
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int READ_BYTES = 1 << 20;

    private final WalrusNode node;
    private final String token;
    private final BooleanSupplier isWanted;

    WarmUpRequests(WalrusNode node, String token, BooleanSupplier isWanted) {
        this.node = node;
        this.token = token;
        this.isWanted = isWanted;
    }

    /** Fails if the node refuses anything. */
    void round(int repeats) throws IOException {
        IntPredicate goesOn =
                turn -> turn < repeats && (turn % BURST_EVERY > 0 || isWanted.getAsBoolean());
        try (var producer = new Connection();
                var consumer = new Connection()) {
            producer.call(List.of(new Command.Auth(token), new Command.Register(TOPIC)));
            consumer.call(List.of(new Command.Auth(token)));
            var put = new Command.Put(TOPIC, PAYLOAD);
            long end = 0;
            for (int turn = 0; goesOn.test(turn); turn++) {
                consumer.send(
                        List.of(
                                new Command.Wait(TOPIC, 1, end, TIMEOUT_MILLIS),
                                new Command.Read(TOPIC, 1, end, READ_BYTES)));
                int puts = turn % BURST_EVERY == 1 ? BURST_ENTRIES : 1;
                producer.call(Collections.nCopies(puts, put));
                consumer.receive(2);
                producer.call(
                        List.of(new Command.AppendNumbered(TOPIC, 1, 1, turn, List.of(PAYLOAD))));
                consumer.call(List.of(new Command.Get(TOPIC)));
                end += puts + 1;
            }
            producer.call(List.of(new Command.Delete(TOPIC)));
            if (node.kafkaPort() != NodeOptions.NO_PORT) {
                producer.call(List.of(new Command.Register(KAFKA_TOPIC)));
                int leader =
                        node.view().topic(KAFKA_TOPIC).orElseThrow().lastSegment().leaderNode();
                KafkaFrontEnd.load()
                        .exercise(
                                node.view().kafkaAddress(leader).orElseThrow().port(),
                                token,
                                KAFKA_TOPIC,
                                goesOn);
                producer.call(List.of(new Command.Delete(KAFKA_TOPIC)));
            }
        }
    }

    private final class Connection implements Closeable {
        private final Socket socket = new Socket("127.0.0.1", node.clientPort());
        private final DataInputStream in =
                new DataInputStream(new BufferedInputStream(socket.getInputStream()));

        Connection() throws IOException {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
        }

        void call(List<Command> requests) throws IOException {
            send(requests);
            receive(requests.size());
        }

        void send(List<Command> requests) throws IOException {
            Buffer frames = Buffer.buffer();
            requests.forEach(request -> CommandWriter.append(frames, request));
            socket.getOutputStream().write(frames.getBytes());
        }

        void receive(int replies) throws IOException {
            for (int i = 0; i < replies; i++) {
                var reply = new byte[Integer.reverseBytes(in.readInt())];
                in.readFully(reply);
                if (reply[0] != 'O') {
                    throw new IOException(
                            "expected OK, got " + new String(reply, StandardCharsets.UTF_8));
                }
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
