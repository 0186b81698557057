package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.process.LoadedJar;
import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Scripts of a released version's users read the output and exit codes that they were made for. */
@Tag("slow")
class ReleasedSessionTest {

    private static final String PROMPT = "$ walrus ";
    private static final String REPEATED = " (repeated)";
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");
    private static final Pattern EXIT = Pattern.compile("\\(exit (\\d+)\\)\n");

    private static final Set<String> NEED_A_PROCESS = Set.of("node", "token", "wal", "--version");

    /** These client commands get a process once in each session. */
    private static final Set<String> COVER_THE_LAUNCHER = Set.of("register", "fetch");

    private final Set<String> launched = new HashSet<>();

    @TempDir private Path dir;
    @TempDir private Path store;

    @ParameterizedTest
    @EnumSource
    void everyReleasedCommandAnswersInItsReleasedForm(Release release) throws IOException {
        var faults = new ArrayList<String>();
        List<String> flags =
                release.isAtLeast(Release.V0_5_0) ? List.of("--object-store=" + store) : List.of();
        try (JarNode node = JarNode.start(dir, Map.of(), flags)) {
            String session = "\n" + Files.readString(release.file("session.txt"));
            String[] runs =
                    session.replaceAll("\n(#.*)?(?=\n)", "").split("\n" + Pattern.quote(PROMPT));
            for (String run : List.of(runs).subList(1, runs.length)) {
                String[] lines = (run.stripTrailing() + "\n").split("\n", 2);
                String fault = check(lines[0], lines[1], node);
                if (!fault.isEmpty()) {
                    faults.add("walrus " + lines[0] + ": " + fault);
                }
            }
        }
        assertThat(faults).isEmpty();
    }

    private String check(String line, String expected, JarNode node) throws IOException {
        if (!line.endsWith(REPEATED)) {
            return fault(expected, run(line, node));
        }
        String command = line.replace(REPEATED, "");
        return await(command)
                .atMost(Duration.ofMinutes(1))
                .until(() -> fault(expected, run(command, node)), String::isEmpty);
    }

    private JarCommand run(String line, JarNode node) throws IOException {
        String[] parts = line.replace("{store}", store.toString()).split(" <<< ");
        var args = new ArrayList<String>();
        if (!parts[0].startsWith("--addr")) {
            args.addAll(List.of("--addr", "127.0.0.1:" + node.clientPort()));
        }
        Matcher word = WORD.matcher(parts[0].replace("{log}", dir.resolve("log").toString()));
        while (word.find()) {
            args.add(word.group(1) != null ? word.group(1) : word.group(2));
        }
        String input = parts.length > 1 ? parts[1].replace("\\n", "\n") + "\n" : "";
        String command = parts[0].split(" ", 2)[0];
        if (NEED_A_PROCESS.contains(command)
                || (COVER_THE_LAUNCHER.contains(command) && launched.add(command))) {
            return JarCommand.run(Map.of(), input, args);
        }
        String[] words = args.toArray(String[]::new);
        WalrusJar.Result result =
                command.equals("store")
                        ? LoadedJar.runWithNodeCommands(WalrusJar.path(), words)
                        : LoadedJar.run(
                                WalrusJar.path(), input.getBytes(StandardCharsets.UTF_8), words);
        return new JarCommand(result.exitCode(), result.out(), result.err());
    }

    private static String fault(String expected, JarCommand run) {
        Matcher exit = EXIT.matcher(expected);
        int exitCode = exit.find() ? Integer.parseInt(exit.group(1)) : 0;
        if (run.exitCode() != exitCode) {
            return "expected exit code %d, got %d: %s"
                    .formatted(exitCode, run.exitCode(), run.err());
        }
        return ReplyPattern.fault(exit.replaceAll(""), run.out());
    }
}
