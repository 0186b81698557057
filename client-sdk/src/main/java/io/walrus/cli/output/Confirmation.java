package io.walrus.cli.output;

import io.walrus.cli.CliStreams;
import io.walrus.internal.ControlCharacters;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Set;

/** Asks the user at a terminal before a change that cannot be undone. */
public final class Confirmation {
    private static final int ANSWER_CHARS_MAX = 100;

    private Confirmation() {}

    /** Shows the consequence, and returns whether the user agrees. */
    public static boolean isGiven(CliStreams streams, String consequence) {
        streams.err()
                .print(
                        ControlCharacters.escapeKeepingLines(consequence)
                                + System.lineSeparator()
                                + "Continue? [y/N] ");
        streams.err().flush();
        return Set.of("y", "yes").contains(readLine(streams.in()).strip().toLowerCase(Locale.ROOT));
    }

    /** Unbuffered, so that the answer to a later question stays in the stream. */
    private static String readLine(InputStream in) {
        var line = new StringBuilder();
        try {
            int next;
            while (line.length() < ANSWER_CHARS_MAX && (next = in.read()) >= 0 && next != '\n') {
                line.append((char) next);
            }
        } catch (IOException failed) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "cannot read the answer (" + failed.getMessage() + "); use --yes to confirm");
        }
        return line.toString();
    }
}
