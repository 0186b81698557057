package io.walrus.bench;

import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * A build of Walrus to measure: the current one, or one that {@code --baseline} names.
 *
 * @param name what the results call it
 */
public record Build(String name, Path jar) {
    public static final String CURRENT = "walrus";
    private static final String BASELINE_PREFIX = "baseline-";

    public static Build current() {
        return new Build(CURRENT, WalrusJar.path());
    }

    public static boolean isBaseline(String name) {
        return name.startsWith(BASELINE_PREFIX);
    }

    /** Handles one {@code --baseline} option. */
    public static void addBaseline(List<Build> baselines, String checkout) {
        Build build = in(checkout);
        if (baselines.stream().anyMatch(other -> other.name.equals(build.name))) {
            throw new IllegalArgumentException(
                    "the directories of the baselines must have different names; rename "
                            + checkout);
        }
        baselines.add(build);
    }

    /** Returns the build in a checkout, or throws IllegalArgumentException if it has none. */
    private static Build in(String checkout) {
        Path dir = Path.of(checkout).toAbsolutePath().normalize();
        Build build =
                new Build(
                        BASELINE_PREFIX + dir.getFileName(), dir.resolve("node/target/walrus.jar"));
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

    public Path checkout() {
        return jar.resolveSibling("../..").normalize();
    }

    public String version() throws IOException {
        try (var file = new JarFile(jar.toFile())) {
            return file.getManifest().getMainAttributes().getValue("Implementation-Version");
        }
    }

    /** Returns a checksum of the launcher and the jar's contents, without their timestamps. */
    public String checksum() throws IOException {
        var crc = new CRC32();

        crc.update(Files.readAllBytes(launcher()));
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return Long.toHexString(
                    crc.getValue() + zip.stream().mapToLong(ZipEntry::getCrc).sum());
        }
    }

    /** Returns true if the jar contains this package, which shows that it has a feature. */
    public boolean hasPackage(String name) {
        return hasEntry(name.replace('.', '/') + '/');
    }

    /** Returns true if the jar contains this class, for a feature that has no package. */
    public boolean hasClass(String name) {
        return hasEntry(name.replace('.', '/') + ".class");
    }

    private boolean hasEntry(String prefix) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            return zip.stream().anyMatch(entry -> entry.getName().startsWith(prefix));
        } catch (IOException unreadable) {
            throw new UncheckedIOException("cannot read " + jar, unreadable);
        }
    }
}
