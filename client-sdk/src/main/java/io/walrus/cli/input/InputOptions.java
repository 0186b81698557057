package io.walrus.cli.input;

import io.walrus.cli.output.Separator;
import io.walrus.text.Utf8Input;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** How an input becomes entries: where one ends, and what its bytes mean. */
public final class InputOptions {

    @Option(names = "--whole", description = "Send the whole input as one entry, byte for byte.")
    private boolean isWhole;

    @Option(
            names = "--separator",
            paramLabel = "SEP",
            converter = Separator.Converter.class,
            description =
                    "The separator between entries in the input, such as '\\0' or '\\n\\n'. Default: \\n or \\r\\n.")
    private Separator separator;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            converter = CharsetConverter.class,
            description =
                    "Convert the input to UTF-8 from this encoding, such as"
                            + " windows-1252. By default, the input is converted only"
                            + " if it starts with a byte-order mark.")
    private Charset encoding;

    @Option(
            names = "--raw",
            description =
                    "Keep every byte of a line except the final \\n. A \\r or"
                            + " byte-order mark is kept, and UTF-16 is not converted.")
    private boolean isRaw;

    public boolean isWhole() {
        return isWhole;
    }

    public boolean isGiven() {
        return isWhole || isRaw || separator != null || encoding != null;
    }

    /** Refuses what contradicts itself. */
    public void check(CommandLine command) {
        if (separator != null && separator.isEmpty()) {
            throw new CommandLine.ParameterException(
                    command,
                    "--separator must not be empty; use --whole to send the whole input as one entry");
        }
        if (isWhole && (isRaw || separator != null || encoding != null)) {
            throw new CommandLine.ParameterException(
                    command, "--whole cannot be combined with --separator, --encoding or --raw");
        }
        if (isRaw && encoding != null) {
            throw new CommandLine.ParameterException(
                    command, "--encoding cannot be combined with --raw");
        }
    }

    /**
     * The entries of an input.
     *
     * @param hints takes what a person should know about the input
     */
    public LineSource lines(InputStream in, Consumer<String> hints) throws IOException {
        Separator end =
                separator != null ? separator : isRaw ? Separator.NEWLINE : Separator.LINE_END;
        if (isRaw) {
            return new LineSource(in, end, new EncodingHint(unheard -> {}));
        }
        InputStream text = encoding == null ? Utf8Input.of(in) : Utf8Input.of(in, encoding);
        return new LineSource(text, end, new EncodingHint(hints));
    }

    /** Says what is wrong with a name that is none. */
    public static final class CharsetConverter implements CommandLine.ITypeConverter<Charset> {

        private static final List<String> EXAMPLES = List.of("windows-1252", "UTF-16LE", "UTF-8");

        @Override
        public Charset convert(String name) {
            try {
                return Charset.forName(name);
            } catch (IllegalArgumentException unknown) {
                throw new CommandLine.TypeConversionException(
                        "expected an encoding such as "
                                + String.join(", ", EXAMPLES)
                                + ", got '"
                                + name
                                + "'");
            }
        }
    }
}
