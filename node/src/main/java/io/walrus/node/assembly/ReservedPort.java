package io.walrus.node.assembly;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * A port that is bound and not listened on: the system assigns it to no other process, and
 * connections to it are refused at once. A server that asks for this port number can still get it;
 * then listening fails here. {@link #take} may resolve the host, which blocks.
 */
final class ReservedPort implements AutoCloseable {

    private final Socket holder;

    private ReservedPort(Socket holder) {
        this.holder = holder;
    }

    /**
     * @param port 0 for a free one
     * @throws java.net.BindException if another process uses it
     */
    static ReservedPort take(String host, int port) throws IOException {
        var holder = new Socket();
        try {
            // Else connections of an earlier process in TIME_WAIT would make this fail.
            holder.setReuseAddress(true);
            holder.bind(new InetSocketAddress(InetAddress.getByName(host), port));
            return new ReservedPort(holder);
        } catch (IOException refused) {
            holder.close();
            throw refused;
        }
    }

    int number() {
        return holder.getLocalPort();
    }

    /** Releases the port, so that a server can listen on it. */
    @Override
    public void close() throws IOException {
        holder.close();
    }
}
