package io.walrus.bench.headline;

import io.walrus.bench.Samples;
import io.walrus.bench.headline.Headline.InChart;
import io.walrus.testing.ManualPage;
import io.walrus.testing.QuotedFigures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
        String chart = Chart.of(bars(samples, InChart.FIRST), bars(samples, InChart.BY_RESULT));
        Files.writeString(dir.resolve("benchmarks.md"), text);
        Files.writeString(dir.resolve("benchmarks.svg"), chart);
    }

    /** Updates the figures that another file quotes from this page. */
    void updateQuotesIn(Path other) throws IOException {
        var figures = new QuotedFigures(new ManualPage(file).text());
        Files.writeString(other, figures.updated(Files.readString(other)));
    }

    private static List<Chart.Bar> bars(Samples samples, InChart place) {
        return Headline.ALL.stream()
                .filter(headline -> headline.inChart() == place)
                .map(headline -> headline.bar(samples))
                .toList();
    }

    private String filled(Samples samples, String machine) throws IOException {
        var page = new ManualPage(file);
        String text = page.withGenerated(page.text(), MACHINE, machine);
        for (Section section : Section.values()) {
            String name = section.name().toLowerCase(Locale.ROOT);
            text = page.withGenerated(text, name, section.table(samples));
        }
        return text;
    }
}
