/**
 * The Walrus client for Vert.x, with the wire protocol and the command line.
 *
 * <p>Start with {@link io.walrus.client.WalrusClient#topic}. Micrometer, Jackson Databind and most
 * libraries that the command line needs are optional, so an application that uses only the client
 * can leave them out.
 */
module io.walrus.client {
    requires transitive io.vertx.core;
    // Vert.x needs Jackson for JSON but declares it as optional. Replies such as STATE and METRICS
    // are JSON, and so are options.
    requires transitive com.fasterxml.jackson.core;
    // Vert.x brings these three, which HostLookups and KeepAlive use.
    requires io.netty.common;
    requires io.netty.resolver;
    requires io.netty.transport;
    // Without this module, sockets have no options for the timing of keepalive probes.
    requires jdk.net;
    requires static transitive info.picocli;
    requires static HdrHistogram;
    requires static org.jline;
    requires static ascii.table;
    requires static me.tongfei.progressbar;
    requires static org.apache.commons.compress;
    requires static org.apache.commons.io;
    requires static aircompressor;
    requires static com.github.luben.zstd_jni;
    requires static org.lz4.java;
    requires static snappy.java;
    requires static org.jspecify;
    requires static micrometer.core;
    requires static com.fasterxml.jackson.databind;
    // Only an s3:// location needs the AWS SDK.
    requires static software.amazon.awssdk.auth;
    requires static software.amazon.awssdk.awscore;
    requires static software.amazon.awssdk.core;
    requires static software.amazon.awssdk.http;
    requires static software.amazon.awssdk.http.urlconnection;
    requires static software.amazon.awssdk.identity.spi;
    requires static software.amazon.awssdk.profiles;
    requires static software.amazon.awssdk.regions;
    requires static software.amazon.awssdk.retries;
    requires static software.amazon.awssdk.retries.api;
    requires static software.amazon.awssdk.services.s3;
    requires static software.amazon.awssdk.services.sts;
    requires static software.amazon.awssdk.utils;

    exports io.walrus.cli;
    exports io.walrus.client;
    exports io.walrus.client.bus;
    exports io.walrus.client.micrometer;
    exports io.walrus.protocol;
    exports io.walrus.report;
    exports io.walrus.text;
    // This is not part of the API. A qualified export would not reach a node on the class path.
    exports io.walrus.internal;
    exports io.walrus.internal.backup;
    exports io.walrus.internal.report;
    exports io.walrus.internal.store;
    exports io.walrus.internal.wire;
    exports io.walrus.protocol.internal;

    opens io.walrus.cli.access to
            info.picocli;
    opens io.walrus.cli.backup to
            info.picocli;
    opens io.walrus.cli.bench to
            info.picocli;
    opens io.walrus.cli.cluster to
            info.picocli;
    opens io.walrus.cli.command to
            info.picocli;
    opens io.walrus.cli.connection to
            info.picocli;
    opens io.walrus.cli.cursor to
            info.picocli;
    opens io.walrus.cli.entry to
            info.picocli;
    opens io.walrus.cli.group to
            info.picocli;
    opens io.walrus.cli.input to
            info.picocli;
    opens io.walrus.cli.output to
            info.picocli;
    opens io.walrus.cli.repl to
            info.picocli;
    opens io.walrus.cli.retention to
            info.picocli;
    opens io.walrus.cli.topic to
            info.picocli;
    opens io.walrus.cli.transaction to
            info.picocli;
    opens io.walrus.cli.transfer to
            info.picocli;
}
