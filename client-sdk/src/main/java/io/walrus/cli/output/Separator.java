package io.walrus.cli.output;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/** What stands behind each entry in an input or an output, as bytes. */
public final class Separator {

    /** A {@code \n}, which takes a {@code \r} before it along. */
    public static final Separator LINE_END = new Separator(new byte[] {'\n'}, true);

    /** A {@code \n} and nothing else. */
    public static final Separator NEWLINE = new Separator(new byte[] {'\n'}, false);

    private final byte[] bytes;
    private final boolean takesCarriageReturn;

    private Separator(byte[] bytes, boolean takesCarriageReturn) {
        this.bytes = bytes;
        this.takesCarriageReturn = takesCarriageReturn;
    }

    void writeTo(OutputStream out) throws IOException {
        out.write(bytes);
    }

    public int length() {
        return bytes.length;
    }

    public boolean isEmpty() {
        return bytes.length == 0;
    }

    public byte lastByte() {
        return bytes[bytes.length - 1];
    }

    /** Whether a text of that length ends with this. */
    public boolean ends(byte[] text, int length) {
        if (length < bytes.length) {
            return false;
        }
        for (int i = 0; i < bytes.length; i++) {
            if (text[length - bytes.length + i] != bytes[i]) {
                return false;
            }
        }
        return true;
    }

    /** The index at which this first occurs in a text, or -1. */
    public int indexIn(byte[] text) {
        for (int end = bytes.length; end <= text.length; end++) {
            if (ends(text, end)) {
                return end - bytes.length;
            }
        }
        return -1;
    }

    /** How long the text is without this, which ends it. */
    public int lengthBefore(byte[] text, int length) {
        int before = length - bytes.length;
        return takesCarriageReturn && before > 0 && text[before - 1] == '\r' ? before - 1 : before;
    }

    /** Reads what a person types, where a shell passes no zero byte and no newline with ease. */
    public static final class Converter implements CommandLine.ITypeConverter<Separator> {

        private static final Pattern PART =
                Pattern.compile("\\\\x([0-9A-Fa-f]{2})|\\\\([nrt0\\\\])|([^\\\\]+)");

        @Override
        public Separator convert(String text) {
            var bytes = new ByteArrayOutputStream();
            Matcher part = PART.matcher(text);
            int at = 0;
            while (part.find() && part.start() == at) {
                at = part.end();
                if (part.group(1) != null) {
                    bytes.write(Integer.parseInt(part.group(1), 16));
                } else if (part.group(2) != null) {
                    bytes.write("\n\r\t\0\\".charAt("nrt0\\".indexOf(part.group(2))));
                } else {
                    bytes.writeBytes(part.group(3).getBytes(StandardCharsets.UTF_8));
                }
            }
            if (at < text.length()) {
                throw new CommandLine.TypeConversionException(
                        "a backslash must be followed by n, r, t, 0, xHH or another backslash, got '"
                                + text.substring(at)
                                + "'");
            }
            return new Separator(bytes.toByteArray(), false);
        }
    }
}
