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
 * after their commits. The files in {@code released/RELEASE} describe what a release added to the
 * earlier ones.
 */
public enum Release {
    B1F7DEC("b1f7dec", "b1f7dec"),
    EE2936D("ee2936d", "ee2936d"),
    V0_2_0("0.2.0", "0abdb27"),
    V0_3_0("0.3.0", "b16573b"),
    V0_4_0("0.4.0", "063f2d5a"),
    V0_5_0("0.5.0", "fdaf95058"),
    V0_6_0("0.6.0", "347208073");

    private final String label;
    private final String commit;

    Release(String label, String commit) {
        this.label = label;
        this.commit = commit;
    }

    /** Returns the release with this {@link #label}. */
    public static Release of(String label) {
        for (Release release : values()) {
            if (release.label.equals(label)) {
                return release;
            }
        }
        List<String> labels = Stream.of(values()).map(Release::label).toList();
        throw new IllegalArgumentException("expected one of " + labels + ", got " + label);
    }

    public boolean isAtLeast(Release other) {
        return compareTo(other) >= 0;
    }

    /** Returns the name of the release in paths and arguments, such as {@code 0.6.0}. */
    public String label() {
        return label;
    }

    /** Returns the abbreviated hash of the released commit. */
    public String commit() {
        return commit;
    }

    /** Returns the path of one of this release's files, such as {@code wire.txt}. */
    public Path file(String name) {
        try {
            return Path.of(Release.class.getResource("/released/" + label).toURI()).resolve(name);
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
