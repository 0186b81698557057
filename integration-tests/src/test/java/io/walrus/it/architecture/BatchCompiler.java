package io.walrus.it.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.spi.ToolProvider;

/**
 * Compiles all planted bugs in one JVM, because starting the compiler costs more than a patch does.
 * Each line of the input has a log file and the compiler's arguments, separated by tabs. Each line
 * of the output is the corresponding exit code.
 */
public final class BatchCompiler {

    private BatchCompiler() {}

    public static void main(String[] arguments) throws IOException {
        ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split("\t");
            Path file = Path.of(words[0]);
            try (var log = new PrintWriter(Files.newBufferedWriter(file, CREATE, APPEND))) {
                System.out.println(javac.run(log, log, Arrays.copyOfRange(words, 1, words.length)));
            }
        }
    }
}
