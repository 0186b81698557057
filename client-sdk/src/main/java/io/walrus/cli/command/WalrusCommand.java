package io.walrus.cli.command;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.connection.ConnectionSetting;
import io.walrus.cli.connection.ConnectionSettings;
import io.walrus.cli.connection.Credentials;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.input.Limits;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.Separator;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import io.walrus.text.JsonText;
import io.walrus.text.PathText;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The root: what all commands share, and the prompt when no command is named. */
@Command(
        name = "walrus",
        description = "Work with Walrus, a distributed log. Omit the command to open a prompt.",
        mixinStandardHelpOptions = true,
        versionProvider = WalrusCommand.CliVersion.class,
        footerHeading = "%nOlder forms:%n",
        footer = {
            "  SEGMENT:OFFSET       A place within a segment, wherever offset:N is accepted.",
            "                       For fetch, write 'fetch TOPIC SEGMENT OFFSET'.",
            "  put --key KEY        Stores the key inside the value, as a first line of JSON."
        },
        commandListHeading = "%nCommands:%n",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:Success, which includes reading an empty topic.",
            "1:The server answered ERR, or the command failed.",
            "2:The command line is invalid.",
            "3:The connection failed or the request timed out."
        })
public final class WalrusCommand implements Callable<Integer>, AutoCloseable {

    private static final Pattern PARTITION_NAME = Pattern.compile("([^@]+)@([0-9]{1,9})");

    private final CliStreams streams;
    private final EntryWriter writer;
    private final ToIntFunction<WalrusCommand> prompt;
    private ServerConnection connection;
    private boolean isAtPrompt;

    /** The flags with which the connection was opened, and the settings that they resolved to. */
    private ConnectionSettings openedFlags = ConnectionSettings.NONE;

    private ConnectionSettings opened = ConnectionSettings.NONE;

    @Mixin private ServerOptions server;
    @Spec private CommandSpec spec;

    /**
     * @param prompt runs the prompt on this root, and returns its exit code
     */
    public WalrusCommand(CliStreams streams, ToIntFunction<WalrusCommand> prompt) {
        this.prompt = prompt;
        this.streams = streams;
        this.writer = new EntryWriter(streams);
    }

    @Override
    public Integer call() {
        connect(spec.commandLine(), server);
        if (streams.inIsTerminal() && opened.has(ConnectionSetting.PROFILE)) {
            note(
                    "Using profile %s (%s)."
                            .formatted(
                                    opened.text(ConnectionSetting.PROFILE),
                                    opened.text(ConnectionSetting.ADDR)));
        }
        isAtPrompt = true;
        try {
            return prompt.applyAsInt(this);
        } finally {
            isAtPrompt = false;
        }
    }

    /** Whether the running command is a line of the prompt. */
    boolean isAtPrompt() {
        return isAtPrompt;
    }

    /** The root above a command, however deep it stands. */
    public static WalrusCommand rootOf(CommandSpec spec) {
        // An application may have added the whole command line below a command of its own.
        return spec.userObject() instanceof WalrusCommand root ? root : rootOf(spec.parent());
    }

    public CliStreams streams() {
        return streams;
    }

    /** The connection of this run; opened by the first command that asks. */
    public ServerConnection connect(CommandLine command, ServerOptions options) {
        ConnectionSettings settings = settings(command, options);
        if (connection == null) {
            settings = Credentials.prompted(settings, streams);
            connection = new ServerConnection(options.clientOptions(settings, server));
            openedFlags = options.given().over(flags());
            opened = settings;
        } else if (!settings.namesServersOf(opened)) {
            throw new CommandLine.ParameterException(
                    command,
                    "the prompt stays connected to %s; to use another address, run the command outside the prompt"
                            .formatted(String.join(",", opened.addresses())));
        } else if (!settings.withFlag(ConnectionSetting.ADDR, null)
                .over(opened)
                .hasSameValues(opened)) {
            note(
                    "warning: the prompt keeps its connection, so this command's profile, token and TLS options are ignored");
        }
        return connection;
    }

    /**
     * Connects for a command that changes the node which it reaches, so the choice must not be left
     * to chance.
     */
    public ServerConnection connectToOneNode(CommandLine command, ServerOptions options) {
        ConnectionSettings settings = settings(command, options);
        if (!options.given().over(flags()).has(ConnectionSetting.ADDR)
                && settings.addresses().size() > 1) {
            throw new CommandLine.ParameterException(
                    command,
                    "this command applies to one node, but %s is %s; select the node with %s--addr"
                            .formatted(
                                    settings.source(ConnectionSetting.ADDR),
                                    settings.text(ConnectionSetting.ADDR),
                                    settings.get(ConnectionSetting.PROFILE)
                                            .map(name -> "--profile " + name + " ")
                                            .orElse("")));
        }
        return connect(command, options);
    }

    /** The options of a client for the server that was named, here or before the command. */
    public WalrusClientOptions clientOptions(CommandLine command, ServerOptions options) {
        return options.clientOptions(
                Credentials.prompted(settings(command, options), streams), server);
    }

    /** The connection flags before the command's name. */
    ConnectionSettings flags() {
        return server.given();
    }

    /** A prompt keeps its settings, even if the current profile changes in the meantime. */
    private ConnectionSettings settings(CommandLine command, ServerOptions options) {
        ConnectionSettings given = options.given().over(flags());
        try {
            given.addresses();
        } catch (CliFailure wrongAddress) {
            throw new CommandLine.ParameterException(command, wrongAddress.getMessage());
        }
        if (connection != null && given.hasSameValues(openedFlags)) {
            return opened;
        }
        return ConnectionSettings.resolve(given, streams);
    }

    /** A file's name as it was typed, or the usage error it is. */
    public Path file(CommandLine command, String text) {
        try {
            Path file = PathText.parse(text, streams.environment());
            if (text.endsWith("/")) {
                throw new IllegalArgumentException("expected a file, got the directory " + text);
            }
            return file;
        } catch (IllegalArgumentException refused) {
            throw new CommandLine.ParameterException(command, "FILE: " + refused.getMessage());
        }
    }

    /** The connection that the prompt opened. */
    public ServerConnection connection() {
        return connection;
    }

    /** A topic's name as it was typed, or the usage error it is. */
    public static String topic(CommandLine command, String name) {
        if (PARTITION_NAME.matcher(name).matches()) {
            throw new CommandLine.ParameterException(
                    command,
                    "TOPIC: this command applies to a whole topic, got the partition %s; use %s"
                            .formatted(name, name.substring(0, name.indexOf('@'))));
        }
        if (!TopicName.isLegal(name)) {
            try {
                TopicName.check(name);
            } catch (IllegalArgumentException illegal) {
                throw new CommandLine.ParameterException(command, "TOPIC: " + illegal.getMessage());
            }
        }
        return name;
    }

    /** Like {@link #topic}, but also accepts the name of a partition, such as {@code orders@2}. */
    public static String topicOrPartition(CommandLine command, String name) {
        Matcher partition = PARTITION_NAME.matcher(name);
        if (!partition.matches()) {
            return topic(command, name);
        }
        int index = Integer.parseInt(partition.group(2));
        Limits.check(command, "TOPIC: the partition", index, 0, Partition.COUNT_MAX - 1);
        return new Partition(topic(command, partition.group(1)), index).name();
    }

    /** Writes an entry, byte for byte and a newline; the caller flushes. */
    void writeEntry(Buffer payload) {
        writeEntry(payload, Separator.NEWLINE);
    }

    /** Writes an entry, byte for byte, and what ends it; the caller flushes. */
    void writeEntry(Buffer payload, Separator end) {
        writer.write(payload.getBytes(), 0, end);
    }

    public void writeLine(String text) {
        writeEntry(Buffer.buffer(text));
        flush();
    }

    /** Prints a value as one line of JSON. */
    public void writeJson(Object value) {
        writeLine(JsonText.encode(value));
    }

    public void flush() {
        writer.flush();
    }

    /** Says something that is no data. */
    public void note(String text) {
        writer.note(text);
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    /** What {@code --version} says: the version in the jar's manifest, where there is one. */
    static final class CliVersion implements CommandLine.IVersionProvider {

        @Override
        public String[] getVersion() {
            String version = CliVersion.class.getPackage().getImplementationVersion();
            return new String[] {"walrus " + (version == null ? "(development build)" : version)};
        }
    }
}
