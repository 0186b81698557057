package io.walrus.it.upgrade;

import io.walrus.it.released.Release;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The runnable jar of a released version, built from its commit.
 *
 * <p>That takes Maven up to a minute of a processor, so it is done once for each clone. The jar is
 * kept in a directory which {@code mvn clean} leaves alone and which tells git to ignore it; remove
 * it to have it built again. Clones that name the same directory with {@code
 * -Dwalrus.released.dir=DIR} share their jars. If a jar cannot be built, the test that needs it
 * fails.
 *
 * <p>{@code -Dwalrus.released.jar.RELEASE=FILE} takes another jar instead.
 */
public final class ReleasedJar {

    private static final Path MODULE =
            Path.of(System.getProperty("walrus.root", ".."), "integration-tests")
                    .toAbsolutePath()
                    .normalize();
    private static final Path HOME =
            MODULE.resolve(System.getProperty("walrus.released.dir", ".released"));
    private static final long MINUTES_MAX = 15;

    /** It lives for half a minute: the optimizing compiler would cost more than it brings. */
    private static final Map<String, String> SHORT_LIFE =
            Map.of("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");

    private ReleasedJar() {}

    /** Takes a release's label and a file, and copies the release's jar there, for scripts. */
    public static void main(String[] arguments) throws IOException {
        Files.copy(path(Release.of(arguments[0])), Path.of(arguments[1]));
    }

    /** Builds the jar if necessary. Threads and processes take turns, so only one builds it. */
    public static synchronized Path path(Release release) throws IOException {
        String commit = release.commit();
        String given = System.getProperty("walrus.released.jar." + release.label());
        if (given != null) {
            return Path.of(given).toRealPath();
        }
        Path jar = HOME.resolve(commit).resolve("walrus.jar");
        if (!Files.exists(jar)) {
            Files.createDirectories(jar.getParent());
            Files.writeString(HOME.resolve(".gitignore"), "*\n");
            try (FileChannel turn =
                    FileChannel.open(
                            jar.resolveSibling("build.lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE)) {
                turn.lock();
                if (!Files.exists(jar)) {
                    build(release, jar);
                }
            }
        }
        return jar;
    }

    private static void build(Release release, Path jar) throws IOException {
        String commit = release.commit();
        Path target = Files.createDirectories(MODULE.resolve("target"));
        Path work = Files.createTempDirectory(target, "released-");
        try {
            unpackSource(commit, work);
            runMaven(commit, work);
            // The first move may copy between file systems. The second makes the jar appear whole.
            Path fresh = jar.resolveSibling(work.getFileName() + ".tmp");
            Files.move(work.resolve("node/target/walrus.jar"), fresh);
            Files.move(fresh, jar, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException failed) {
            throw new IOException(
                    "cannot build release %1$s (to use a jar that you have, set -Dwalrus.released.jar.%1$s=FILE): %2$s"
                            .formatted(release.label(), failed.getMessage()),
                    failed);
        } finally {
            remove(work);
        }
    }

    /** An archive, and not a worktree, which git would go on listing. */
    private static void unpackSource(String commit, Path work) throws IOException {
        Path zip = work.resolve("source.zip");
        Ended git =
                run(
                        MODULE.getParent(),
                        Map.of(),
                        List.of("git", "archive", "--format=zip", "--output=" + zip, commit));
        if (git.exitCode() != 0) {
            throw new IOException(
                    "git cannot export the commit; in a shallow clone, run 'git fetch --unshallow': "
                            + git.said());
        }
        try (var in = new ZipInputStream(Files.newInputStream(zip))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                Path file = work.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(file);
                } else {
                    Files.createDirectories(file.getParent());
                    Files.copy(in, file);
                }
            }
        }
    }

    /** With the Maven and the local repository of the build that runs this test. */
    private static void runMaven(String commit, Path work) throws IOException {
        String home = System.getProperty("maven.home");
        var command = new ArrayList<String>();
        command.add(home == null ? "mvn" : Path.of(home, "bin", "mvn").toString());
        command.addAll(List.of("--batch-mode", "--quiet", "--projects", "node", "--also-make"));
        command.addAll(List.of("-Dmaven.test.skip", "-Dspotless.check.skip", "-Denforcer.skip"));
        String repository = System.getProperty("localRepository");
        if (repository != null) {
            command.add("-Dmaven.repo.local=" + repository);
        }
        command.add("package");
        Ended maven = run(work, SHORT_LIFE, command);
        if (maven.exitCode() != 0) {
            throw new IOException(
                    "expected %s to build, got exit code %d from %s: %s"
                            .formatted(commit, maven.exitCode(), command, maven.said()));
        }
    }

    private record Ended(int exitCode, String said) {}

    private static Ended run(Path dir, Map<String, String> environment, List<String> command)
            throws IOException {
        Path said = Files.createTempFile(MODULE.resolve("target"), "released-", ".out");
        var builder =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(said.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        Process process;
        try {
            process = builder.start();
        } catch (IOException missing) {
            Files.delete(said);
            throw missing;
        }
        try {
            if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
                throw new IllegalStateException(
                        "expected an end within %d minutes of %s; so far it said: %s"
                                .formatted(MINUTES_MAX, command, Files.readString(said)));
            }
            return new Ended(process.exitValue(), Files.readString(said).strip());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        } finally {
            process.destroyForcibly();
            Files.delete(said);
        }
    }

    private static void remove(Path dir) throws IOException {
        try (Stream<Path> all = Files.walk(dir)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
