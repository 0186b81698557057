package io.walrus.it.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Forwards connections to a loopback port, but disconnects once instead of passing on a reply. */
final class LostReplyProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Pattern request;
    private volatile @Nullable Socket victim;

    /** Loses the reply to the first request that matches a regular expression. */
    LostReplyProxy(int serverPort, String request) throws IOException {
        this.request = Pattern.compile(request);
        threads.execute(() -> accept(serverPort));
    }

    int port() {
        return listener.getLocalPort();
    }

    boolean hasMatched() {
        return victim != null;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        threads.shutdown();
    }

    private void accept(int serverPort) {
        try {
            while (true) {
                Socket client = listener.accept();
                var server = new Socket(listener.getInetAddress(), serverPort);
                sockets.add(client);
                threads.execute(() -> forward(client, server));
                threads.execute(() -> forward(server, client));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void forward(Socket from, Socket to) {
        var buffer = new byte[1 << 16];
        try (from;
                to) {
            int count;
            while ((count = from.getInputStream().read(buffer)) > 0 && !from.equals(victim)) {
                if (victim == null
                        && request.matcher(new String(buffer, 0, count, ISO_8859_1)).lookingAt()) {
                    victim = to;
                }
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException closed) {
            // The other direction has ended the connection.
        }
    }
}
