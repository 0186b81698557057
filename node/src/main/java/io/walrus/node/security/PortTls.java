package io.walrus.node.security;

import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.security.tls.TlsFiles;
import io.walrus.node.security.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * The TLS options of the ports that share one set of files. Certificates are read again when their
 * files change, without a restart.
 */
public final class PortTls {

    private final WatchedFiles<TlsSettings> watched;
    private final List<Consumer<ServerSSLOptions>> subscribers = new CopyOnWriteArrayList<>();
    private volatile Optional<TlsSettings> current = Optional.empty();

    PortTls(ListenerOptions listener) {
        ListenerOptions.Tls paths = listener.tls();
        var files =
                new TlsFiles(
                        Path.of(paths.cert()),
                        Path.of(paths.key()),
                        Optional.of(paths.ca()).filter(ca -> !ca.isEmpty()).map(Path::of),
                        listener.isDefault());
        Map<String, Path> byFlag = new HashMap<>();
        if (paths.isOn()) {
            String name = listener.name();
            byFlag.put(ListenerOptions.setting(name, "tls-cert"), files.certificate());
            byFlag.put(ListenerOptions.setting(name, "tls-key"), files.key());
            files.authority()
                    .ifPresent(ca -> byFlag.put(ListenerOptions.setting(name, "tls-ca"), ca));
        }
        this.watched = new WatchedFiles<>(byFlag, () -> read(files), this::take);
    }

    /** Passes the options for ports to a subscriber after each change of the files. */
    public void whenChanged(Consumer<ServerSSLOptions> subscriber) {
        subscribers.add(subscriber);
    }

    private TlsSettings read(TlsFiles files) throws IOException {
        TlsSettings read = files.read();
        if (current.isPresent()) {
            read.checkAsSuccessorOf(current.get(), Instant.now());
        }
        return read;
    }

    private void take(TlsSettings read) {
        boolean first = current.isEmpty();
        current = Optional.of(read);
        if (!first) {
            subscribers.forEach(subscriber -> subscriber.accept(read.forClients()));
        }
    }

    WatchedFiles<?> files() {
        return watched;
    }

    /** The settings in force; empty without TLS. */
    Optional<TlsSettings> current() {
        return current;
    }

    /** For the client port; null: plain TCP. */
    public ServerSSLOptions forServer() {
        return current.map(TlsSettings::forClients).orElse(null);
    }

    /** For the Raft port of a node that has a certificate. */
    public ServerSSLOptions forRaftPort() {
        return current.orElseThrow().forRaftPort();
    }

    /** For connections to other nodes; null: plain TCP. */
    public ClientSSLOptions forPeers() {
        return current.map(TlsSettings::forPeers).orElse(null);
    }
}
