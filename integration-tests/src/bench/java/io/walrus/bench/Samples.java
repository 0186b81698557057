package io.walrus.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The raw results of a suite, from which all its tables are derived. One thread uses it. */
public final class Samples {
    /** The system property that names a file to which each new sample is appended. */
    public static final String FILE_PROPERTY = "walrus.bench.samples";

    private record Sample(String row, String system, int round, double value) {
        static Sample parse(String line) throws IOException {
            String[] fields = line.split("\t", -1);
            if (fields.length != 4) {
                throw new IOException(
                        "expected a row, a system, a round and a value, got: " + line);
            }
            return new Sample(
                    fields[0],
                    fields[1],
                    Integer.parseInt(fields[2]),
                    Double.parseDouble(fields[3]));
        }

        String line() {
            return row + "\t" + system + "\t" + round + "\t" + value + "\n";
        }
    }

    private final List<Sample> samples = new ArrayList<>();

    /** Returns the name under which a row with several metrics records one of them. */
    public static String name(String row, String metric) {
        return row + ": " + metric;
    }

    /** Records a value, which is NaN if the run failed. */
    public void add(String row, String system, int round, double value) {
        var sample = new Sample(row, system, round, value);
        samples.add(sample);
        String file = System.getProperty(FILE_PROPERTY);
        if (file != null) {
            try {
                Files.writeString(
                        Path.of(file),
                        sample.line(),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
            } catch (IOException failure) {
                throw new UncheckedIOException("cannot append to " + file, failure);
            }
        }
    }

    /** Records the value of the system's next round. */
    public void add(String row, String system, double value) {
        add(row, system, count(row, system) + 1, value);
    }

    /** Adds the samples that another run has saved. */
    public void load(Path file) throws IOException {
        for (String line : Files.readAllLines(file)) {
            samples.add(Sample.parse(line));
        }
    }

    public int count(String row, String system) {
        return select(row, system).size();
    }

    /** Returns the systems that have a value in this row, in alphabetical order. */
    public List<String> systems(String row) {
        return samples.stream()
                .filter(sample -> sample.row().equals(row))
                .map(Sample::system)
                .distinct()
                .sorted()
                .toList();
    }

    public Spread values(String row, String system) {
        return Spread.of(select(row, system).stream().map(Sample::value).toList());
    }

    /** Divides within each round, so that a slow minute of the machine affects both sides. */
    public Spread ratios(String row, String system, String reference) {
        List<Double> ratios = new ArrayList<>();
        for (Sample theirs : select(row, reference)) {
            for (Sample ours : select(row, system)) {
                if (ours.round() == theirs.round() && theirs.value() != 0) {
                    ratios.add(ours.value() / theirs.value());
                }
            }
        }
        return Spread.of(ratios);
    }

    /** Returns the system with the best median, unless none of them has a result. */
    public Optional<String> best(String row, List<String> systems, boolean isLessBetter) {
        Comparator<String> byMedian =
                Comparator.comparingDouble(system -> values(row, system).median());
        return systems.stream()
                .filter(system -> !Double.isNaN(values(row, system).median()))
                .min(isLessBetter ? byMedian : byMedian.reversed());
    }

    private List<Sample> select(String row, String system) {
        return samples.stream()
                .filter(sample -> sample.row().equals(row) && sample.system().equals(system))
                .toList();
    }
}
