package io.walrus.cli.command;

import io.walrus.cli.output.CliFailure;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code --dry-run} and {@code --yes}, for a change that may remove entries or end a guarantee. A
 * person at Walrus's prompt is asked first, and a script gets the warnings and continues. Starting
 * compaction asks at any terminal, as it has in every release.
 */
public final class ChangeOptions {

    private static final int LINES_MAX = 20;

    @Option(
            names = "--dry-run",
            description =
                    "Show what would be removed and which guarantees would end, without changing anything.")
    private boolean isDryRun;

    @Mixin private Confirmation confirmation;

    public boolean isDryRun() {
        return isDryRun;
    }

    public Confirmation confirmation() {
        return confirmation;
    }

    /** Like {@link #allows(WalrusCommand, List)}, and also prints the result of a dry run. */
    public boolean allows(WalrusCommand root, Preview preview) {
        if (isDryRun) {
            print(root, preview);
        }
        return allows(root, List.of(preview));
    }

    /** Prints the warnings, fails if the user declines, and returns false for a dry run. */
    public boolean allows(WalrusCommand root, List<Preview> previews) {
        Optional<String> failure =
                previews.stream().flatMap(one -> one.failure().stream()).findFirst();
        if (isDryRun && failure.isPresent()) {
            throw CliFailure.refused(failure.get());
        }
        warn(root, previews.stream().flatMap(Preview::warnings));
        if (isDryRun && previews.stream().anyMatch(Preview::isFromEarlierRelease)) {
            root.note(
                    "note: the node runs an earlier release, which does not report the guarantees that would end");
        }
        boolean mayAsk =
                root.isAtPrompt() || previews.stream().anyMatch(Preview::startsCompactingEntries);
        if (mayAsk && previews.stream().anyMatch(Preview::needsConsent)) {
            confirm(
                    root,
                    previews.stream()
                            .filter(one -> one.entries() > 0)
                            .map(
                                    one ->
                                            "This permanently removes from %s: %s."
                                                    .formatted(one.topic(), one.removed())));
        }
        return !isDryRun;
    }

    /** Prints the result of a dry run. */
    public static void print(WalrusCommand root, Preview preview) {
        preview.outcome().forEach(root::writeLine);
    }

    public static void warn(WalrusCommand root, Stream<String> warnings) {
        limited(warnings.distinct()).forEach(warning -> root.note("warning: " + warning));
    }

    /** At any terminal, shows these lines, and fails unless the answer is yes. */
    public void confirm(WalrusCommand root, Stream<String> removals) {
        if (!isDryRun) {
            confirmation.ask(root, limited(removals));
        }
    }

    private static List<String> limited(Stream<String> lines) {
        List<String> all = lines.toList();
        return all.size() <= LINES_MAX
                ? all
                : Stream.concat(
                                all.stream().limit(LINES_MAX),
                                Stream.of("and %,d more".formatted(all.size() - LINES_MAX)))
                        .toList();
    }
}
