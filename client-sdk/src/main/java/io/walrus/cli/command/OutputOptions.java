package io.walrus.cli.command;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.output.EntryField;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.Separator;
import io.walrus.client.RecordEntry;
import io.walrus.internal.ControlCharacters;
import java.util.HexFormat;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** How the commands that read entries print them. */
public final class OutputOptions {

    /** How the value of an entry is printed. */
    enum Format {
        TEXT,
        JSON,
        HEX
    }

    @Option(
            names = "--separator",
            paramLabel = "SEP",
            converter = Separator.Converter.class,
            description =
                    "The separator to print after each entry, such as '\\0', or '' for none. Default: a newline.")
    private Separator separator = Separator.NEWLINE;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "text",
            description =
                    "Output format: text (the entry's bytes, default), json (one line with the entry's offset, key, headers and times) or hex.")
    private Format format;

    @Option(
            names = "--show",
            paramLabel = "FIELD",
            split = ",",
            completionCandidates = EntryField.Words.class,
            description =
                    "Print these fields before each value, separated by tabs: ${COMPLETION-CANDIDATES}.")
    private List<String> shown;

    private List<EntryField> fields = List.of();

    /** Checks the options; call it before anything is sent. */
    public void check(CommandLine command) {
        fields =
                shown == null
                        ? List.of()
                        : shown.stream()
                                .flatMap(word -> EntryField.parse(command, word).stream())
                                .toList();
        if (shown != null && format == Format.JSON) {
            throw new CommandLine.ParameterException(
                    command, "--show cannot be combined with -o json, which prints every field");
        }
    }

    /** Whether the payload alone is not enough. */
    public boolean needsRecords() {
        return format == Format.JSON || !fields.isEmpty();
    }

    /** Prints an entry of which only the payload is known; the caller flushes. */
    public void print(WalrusCommand root, Buffer payload) {
        root.writeEntry(value(payload), separator);
    }

    /** Prints an entry that the client has read or taken; the caller flushes. */
    public void print(WalrusCommand root, RecordEntry entry, boolean isPartitioned) {
        if (needsRecords()) {
            print(
                    root,
                    EntryLine.of(
                            entry.place(),
                            entry.stored(),
                            isPartitioned ? entry.partition() : null));
        } else {
            print(root, entry.record().payload());
        }
    }

    /** Prints an entry; the caller flushes. */
    public void print(WalrusCommand root, EntryLine entry) {
        print(root, entry, fields);
    }

    private void print(WalrusCommand root, EntryLine entry, List<EntryField> before) {
        if (format == Format.JSON) {
            root.writeEntry(entry.writeWithOffset(), separator);
            return;
        }
        Buffer line = Buffer.buffer();
        before.forEach(field -> line.appendString(field.textIn(entry)).appendString("\t"));
        Buffer value = value(entry.payload());
        if (!before.isEmpty() && root.streams().outIsTerminal()) {
            // A line break in the value would look like another row.
            value = Buffer.buffer(ControlCharacters.escape(value.toString()));
        }
        root.writeEntry(line.appendBuffer(value), separator);
    }

    /**
     * Prints a record of a table; the caller flushes. A tombstone is printed as its fields alone,
     * so that it differs from an empty value.
     *
     * @param showsKey whether the key comes first, unless {@code --show} selects the fields
     */
    public void printRow(WalrusCommand root, EntryLine entry, boolean showsKey) {
        List<EntryField> before = shown == null && showsKey ? List.of(EntryField.KEY) : fields;
        if (format == Format.JSON || entry.record().value() != null) {
            print(root, entry, before);
        } else if (before.isEmpty()) {
            root.flush();
            root.note("deleted: " + EntryField.KEY.textIn(entry));
        } else {
            List<String> texts = before.stream().map(field -> field.textIn(entry)).toList();
            root.writeEntry(Buffer.buffer(String.join("\t", texts)), separator);
        }
    }

    private Buffer value(Buffer payload) {
        return format == Format.HEX
                ? Buffer.buffer(HexFormat.of().formatHex(payload.getBytes()))
                : payload;
    }
}
