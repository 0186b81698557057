/**
 * The wire protocol, the reactive client and the command line of Walrus.
 *
 * <p>The command line's libraries are optional: a program that only uses the client does without
 * them.
 */
module io.walrus.client {
    requires transitive io.vertx.core;
    // Vert.x reads JSON by it, but only asks for it softly; STATE and METRICS are JSON, and so are
    // settings.
    requires transitive com.fasterxml.jackson.core;
    requires static transitive info.picocli;
    requires static HdrHistogram;
    requires static org.jline;
    requires static ascii.table;
    requires static me.tongfei.progressbar;
    requires static org.apache.commons.compress;
    requires static org.apache.commons.io;
    requires static org.jspecify;

    exports io.walrus.cli;
    exports io.walrus.client;
    exports io.walrus.client.bus;
    exports io.walrus.protocol;
    exports io.walrus.text;

    opens io.walrus.cli to
            info.picocli;
}
