/** The log engine and its tools. Needs the JDK only, but for the backend on io_uring. */
module io.walrus.wal {
    // Before Java 22, nothing else can unmap a file.
    requires jdk.unsupported;
    requires static io.netty.common;
    requires static io.netty.transport;
    requires static io.netty.transport.classes.io_uring;
    requires static io.netty.transport.unix.common;
    requires static org.jspecify;

    exports io.walrus.wal;
    exports io.walrus.wal.tool;
}
