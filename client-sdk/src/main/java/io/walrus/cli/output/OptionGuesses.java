package io.walrus.cli.output;

import io.walrus.text.NearNames;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;

/** Suggests an option for a misspelled name, or for the name that other tools give it. */
final class OptionGuesses {

    /**
     * @param names matches the guessed names, in lower case and without punctuation
     * @param options the candidates, of which the command's own are suggested
     */
    private record Guess(String names, List<String> options) {
        Guess(String names, String... options) {
            this(names, List.of(options));
        }
    }

    private static final List<Guess> RETENTION =
            List.of(
                    new Guess("(log)?(retention|retain|max|keep)(bytes|size)", "--keep-bytes"),
                    new Guess(
                            "(retention|retain|max|keep)(entries|records|messages|msgs|count|len)",
                            "--keep-entries",
                            "--keep-last"),
                    new Guess(
                            "(log)?reten.*|retain.*|ttl|expir.*|(max|keep)?age|keep(time|for|days)",
                            "--keep-age",
                            "--keep-within"));

    private static final List<Guess> OTHERS =
            List.of(
                    new Guess("localretention(bytes|size)", "--keep-local-bytes"),
                    new Guess("localretention.*", "--keep-local-age"),
                    new Guess("deleteretention.*", "--tombstone-retention"),
                    new Guess("cleanuppolicy|compaction", "--compact"),
                    new Guess("compression.*", "--compress"),
                    new Guess("replication.*|rf", "--replicas"),
                    new Guess("numpartitions|shards", "--partitions"),
                    new Guess("(bootstrap)?servers?|broker.*|address|host|port|url", "--addr"),
                    new Guess("frombeginning|since|start", "--from"),
                    new Guess("max(messages|records)|limit", "--count"),
                    new Guess("maxdeliver.*|(max)?(retries|attempts)", "--deliveries"),
                    new Guess("dlq|deadletter.*", "--dead-letters"),
                    new Guess("y|f|force|confirm|assumeyes", "--yes"));

    /** A shorter word is within two edits of too many options. */
    private static final int MISSPELLED_CHARS_MIN = 4;

    private OptionGuesses() {}

    /** Returns what an unknown option may have meant, or an empty list. */
    static List<String> of(String typed, CommandSpec command) {
        String word = typed.split("=", 2)[0].toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
        List<String> known =
                command.options().stream()
                        .filter(option -> !option.hidden())
                        .map(option -> option.longestName())
                        .toList();
        List<String> limits = candidates(RETENTION, word);
        List<String> meant =
                known.stream()
                        .filter(
                                name ->
                                        limits.contains(name)
                                                || candidates(OTHERS, word).contains(name))
                        .toList();
        if (!meant.isEmpty()) {
            return meant;
        }
        if (!limits.isEmpty() && List.of("register", "config").contains(command.name())) {
            return List.of("'walrus topic retention TOPIC %s'".formatted(limits.get(0)));
        }
        if (!limits.isEmpty() && List.of("node", "dev").contains(command.name())) {
            return List.of("'walrus cluster retention %s'".formatted(limits.get(0)));
        }
        return word.length() < MISSPELLED_CHARS_MIN ? List.of() : NearNames.of(word, known);
    }

    private static List<String> candidates(List<Guess> guesses, String word) {
        return guesses.stream()
                .filter(guess -> word.matches(guess.names()))
                .findFirst()
                .map(Guess::options)
                .orElse(List.of());
    }
}
