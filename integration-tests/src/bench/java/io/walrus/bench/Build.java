package io.walrus.bench;

import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;

/** A build of Walrus to measure: the current one, or the one that {@code --baseline} names. */
public record Build(Path jar) {
    /** The name of the other build in options and results. */
    public static final String BASELINE = "baseline";

    public static Build current() {
        return new Build(WalrusJar.path());
    }

    /** Returns the build in a checkout, or throws IllegalArgumentException if it has none. */
    public static Build in(String checkout) {
        Build build = new Build(Path.of(checkout, "node/target/walrus.jar").toAbsolutePath());
        for (Path file : List.of(build.jar(), build.launcher())) {
            if (Files.notExists(file)) {
                throw new IllegalArgumentException(
                        "--baseline must name a built checkout, but "
                                + file
                                + " is missing; run 'mvn package -DskipTests' there");
            }
        }
        return build;
    }

    /** Returns the build's own {@code walrus} script, which chooses its JVM options. */
    public Path launcher() {
        return jar.resolveSibling("walrus");
    }

    /** Returns true if the jar contains this package, which shows that it has a feature. */
    public boolean hasPackage(String name) {
        String prefix = name.replace('.', '/') + '/';
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream().anyMatch(entry -> entry.getName().startsWith(prefix));
        } catch (IOException unreadable) {
            throw new UncheckedIOException("cannot read " + jar, unreadable);
        }
    }
}
