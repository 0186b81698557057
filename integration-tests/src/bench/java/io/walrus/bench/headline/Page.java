package io.walrus.bench.headline;

import io.walrus.bench.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** The page of the manual. Only the text between its markers is generated. */
record Page(Path file) {
    private static final String MACHINE = "machine";

    /** Fails if a marker is missing, so that this is known before a long run. */
    void checkMarkers() throws IOException {
        filled(new Samples(), "");
    }

    /** Writes the page and its chart into a directory. */
    void write(Samples samples, String machine, Path dir) throws IOException {
        String text = filled(samples, machine);
        String chart =
                Chart.of(Headline.ALL.stream().map(headline -> headline.bar(samples)).toList());
        Files.writeString(dir.resolve("benchmarks.md"), text);
        Files.writeString(dir.resolve("benchmarks.svg"), chart);
    }

    private String filled(Samples samples, String machine) throws IOException {
        var text = new StringBuilder(Files.readString(file));
        replace(text, MACHINE, machine);
        for (Section section : Section.values()) {
            replace(text, section.name().toLowerCase(Locale.ROOT), section.table(samples));
        }
        return text.toString();
    }

    private void replace(StringBuilder text, String name, String content) throws IOException {
        String begin = "<!-- begin generated " + name + " -->";
        String end = "<!-- end generated " + name + " -->";
        int from = text.indexOf(begin);
        int to = text.indexOf(end);
        if (from < 0 || to < from) {
            throw new IOException(
                    "expected "
                            + begin
                            + " and then "
                            + end
                            + " in "
                            + file
                            + "; restore these lines");
        }
        text.replace(from + begin.length(), to, "\n\n" + content + "\n");
    }
}
