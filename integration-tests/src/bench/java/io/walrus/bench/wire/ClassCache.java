package io.walrus.bench.wire;

import io.walrus.bench.Build;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The directory in which the launcher keeps the class archive of one build. */
public final class ClassCache {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final Build build;
    private final Path parent;
    private final Path dir;

    public ClassCache(Build build, Path parent) throws IOException {
        this.build = build;
        this.parent = parent;
        // Any archive in this directory belongs to this jar and this JVM.
        int key =
                Objects.hash(
                        build.jar(), Files.getLastModifiedTime(build.jar()), Runtime.version());
        this.dir = parent.resolve("cache-" + Integer.toHexString(key)).toAbsolutePath();
    }

    /** Returns the variable that makes the launcher use this directory. */
    public Map<String, String> environment() {
        return Map.of("XDG_CACHE_HOME", dir.toString());
    }

    /** Runs a node until the launcher has created the archive, as it does for every new jar. */
    public void fill() throws IOException, InterruptedException {
        if (hasArchive()) {
            return;
        }
        // An interrupted run may have left its lock behind.
        Peers.end(List.of(), dir);
        try (Server node = Server.node(build, parent, environment())) {
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (!hasArchive()) {
                if (!node.process().isAlive() || System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "the launcher created no class archive in "
                                    + dir
                                    + "; remove any -Xshare or AOT option from the environment");
                }
                Thread.sleep(200);
            }
        }
    }

    private boolean hasArchive() throws IOException {
        try (Stream<Path> files = Files.list(Files.createDirectories(dir.resolve("walrus")))) {
            return files.anyMatch(file -> file.toString().endsWith("-node.jsa"));
        }
    }
}
