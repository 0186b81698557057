package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts find each command and option of a released version. */
@Tag("slow")
class ReleasedCommandsTest {

    /** The script for shells is made from what the command line accepts, all of it at once. */
    private static final Pattern COMPLETED =
            Pattern.compile(
                    "function _picocli_(\\w+)\\(\\).*?flag_opts=\"(.*?)\".*?arg_opts=\"(.*?)\"",
                    Pattern.DOTALL);

    @Test
    void everyReleasedCommandTakesItsReleasedOptions() throws IOException {
        JarCommand completion = JarCommand.run(List.of("completion", "bash"));
        assertThat(completion.exitCode()).as(completion.err()).isZero();
        Map<String, Set<String>> today = commandsOf(completion.out());
        var gone = new ArrayList<String>();
        for (Map.Entry<String, Set<String>> command : released().entrySet()) {
            Set<String> accepted = today.get(command.getKey());
            if (accepted == null) {
                gone.add(command.getKey());
                continue;
            }
            for (String option : command.getValue()) {
                if (!accepted.contains(option)) {
                    gone.add(command.getKey() + " " + option);
                }
            }
        }
        assertThat(gone).as("what commands.txt has and the command line does not").isEmpty();
    }

    private static Map<String, Set<String>> commandsOf(String completion) {
        var commands = new HashMap<String, Set<String>>();
        Matcher command = COMPLETED.matcher(completion);
        while (command.find()) {
            var options = new HashSet<String>();
            words(command.group(2)).forEach(options::add);
            words(command.group(3)).forEach(option -> options.add(option + "="));
            commands.put(command.group(1).replace('_', ' '), options);
        }
        return commands;
    }

    private static List<String> words(String quoted) {
        return quoted.isEmpty() ? List.of() : List.of(quoted.replace("'", "").split(" "));
    }

    /**
     * A line has a name, two or more spaces, then options and names of sets of options. A name may
     * be repeated to add options.
     */
    private static Map<String, Set<String>> released() throws IOException {
        var named = new LinkedHashMap<String, Set<String>>();
        Set<String> options = Set.of();
        for (String line : Release.allLines("commands.txt")) {
            String[] parts = (line + "  ").split(" {2,}", 2);
            if (!parts[0].isEmpty()) {
                options = named.computeIfAbsent(parts[0], name -> new LinkedHashSet<>());
            }
            for (String word : parts[1].isBlank() ? new String[0] : parts[1].strip().split(" ")) {
                options.addAll(named.getOrDefault(word, Set.of(word)));
            }
        }
        named.keySet().removeIf(name -> name.startsWith("["));
        return named;
    }
}
