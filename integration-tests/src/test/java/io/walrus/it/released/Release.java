package io.walrus.it.released;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The released versions, oldest first. The first two share a version number, so they are named
 * after their commits. The files in {@code released/COMMIT} describe what a release added to the
 * earlier ones.
 */
public enum Release {
    B1F7DEC("b1f7dec"),
    EE2936D("ee2936d"),
    V0_2_0("0abdb27"),
    V0_3_0("b16573b"),
    V0_4_0("063f2d5a"),
    V0_5_0("fdaf95058");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    /** Returns the release with this {@link #commit}. */
    public static Release of(String commit) {
        return Stream.of(values()).filter(one -> one.commit.equals(commit)).findAny().orElseThrow();
    }

    public boolean isAtLeast(Release other) {
        return compareTo(other) >= 0;
    }

    /** Returns the abbreviated hash of the released commit. */
    public String commit() {
        return commit;
    }

    /** Returns the path of one of this release's files, such as {@code wire.txt}. */
    public Path file(String name) {
        try {
            return Path.of(Release.class.getResource("/released/" + commit()).toURI())
                    .resolve(name);
        } catch (URISyntaxException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Returns the lines of this release's file, without comments and blank lines. */
    List<String> lines(String name) throws IOException {
        return Files.readAllLines(file(name)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    /** Returns the {@link #lines} of every release's file of that name. */
    static List<String> allLines(String name) throws IOException {
        var lines = new ArrayList<String>();
        for (Release release : values()) {
            lines.addAll(release.lines(name));
        }
        return lines;
    }
}
