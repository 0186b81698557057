/**
 * The embedded, crash-safe log of Walrus, and the tools that inspect its files. Start with {@link
 * io.walrus.wal.Wal}.
 *
 * <p>The module depends only on the JDK. The optional io_uring backend also needs Netty.
 */
module io.walrus.wal {
    // It has the option for direct I/O.
    requires jdk.unsupported;
    requires static io.netty.common;
    requires static io.netty.transport;
    requires static io.netty.transport.classes.io_uring;
    requires static io.netty.transport.unix.common;
    requires static org.jspecify;

    exports io.walrus.wal;
    exports io.walrus.wal.tool;
}
