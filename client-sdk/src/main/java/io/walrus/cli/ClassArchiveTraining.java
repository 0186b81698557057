package io.walrus.cli;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.fastpath.FastPathRequest;
import io.walrus.client.WalrusClientOptions;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/**
 * Loads the classes that client commands need, so that the launcher can put them into a class data
 * sharing archive. It makes no connection.
 */
final class ClassArchiveTraining {

    /** The code that a command reaches only once it connects. */
    private static final Pattern NETWORK_CLASSES =
            Pattern.compile(
                    "(io/walrus/(cli(/\\w+)?|client|internal|protocol|report|text)|io/vertx/core/(net|net/impl|net/impl/tcp|buffer/impl|json|json/jackson|impl/future|internal/concurrent)"
                            + "|io/netty/(bootstrap|buffer|resolver|channel|channel/nio|channel/socket|channel/socket/nio|channel/group|util|util/concurrent))/[\\w$]+\\.class");

    private ClassArchiveTraining() {}

    /** The only argument is the path of the runnable jar. */
    public static void main(String[] arguments) throws IOException {
        CliStreams streams = CliStreams.ofProcess(Map.of());
        WalrusCommandLine.create(streams).parseArgs("put", "topic", "data", "--timeout", "1s");
        new ServerConnection(new WalrusClientOptions()).close();
        ReportJson.read(JsonText.parseObject("{}"), TopicState.class);
        SocketChannel.open().close();
        new Socket().close();
        FastPathRequest.of(new String[] {"put", "topic", "data"}, streams.argumentCharset())
                .frame();
        try (var jar = new JarFile(arguments[0])) {
            jar.stream()
                    .map(JarEntry::getName)
                    .filter(NETWORK_CLASSES.asMatchPredicate())
                    .forEach(ClassArchiveTraining::load);
        }
    }

    private static void load(String file) {
        String name = file.substring(0, file.length() - ".class".length()).replace('/', '.');
        try {
            Class.forName(name, false, ClassArchiveTraining.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError needsOptionalLibrary) {
            // No command uses such a class.
        }
    }
}
