package io.walrus.it.cluster;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What a node has on its disk, seen and changed from outside while it may run. */
record NodeFiles(Path dir) {

    /** Removes everything; only for a node that does not run. */
    void wipe() throws IOException {
        try (Stream<Path> all = Files.walk(dir)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /** Whether a segment here has that entry. */
    boolean has(String entry) throws IOException {
        return find(entry).isPresent();
    }

    /** Changes the first byte of an entry in the segment that has it. */
    void damage(String entry) throws IOException {
        Position found = find(entry).orElseThrow();
        try (FileChannel channel = FileChannel.open(found.file(), StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {'?'}), found.position());
        }
    }

    /** A byte in a file. */
    record Position(Path file, int position) {}

    /** Reads the files whose relative paths match. A running node may change them meanwhile. */
    Map<Path, byte[]> contents(Pattern paths) throws IOException {
        var contents = new TreeMap<Path, byte[]>();
        addContents(dir.toFile(), paths, contents);
        return contents;
    }

    private void addContents(File parent, Pattern paths, Map<Path, byte[]> to) throws IOException {
        for (File file : filesIn(parent)) {
            if (file.isDirectory()) {
                addContents(file, paths, to);
            } else if (paths.matcher(dir.relativize(file.toPath()).toString()).matches()) {
                to.put(file.toPath(), text(file.toPath()).getBytes(StandardCharsets.ISO_8859_1));
            }
        }
    }

    /**
     * Finds the last byte that each file has gained since it had the given contents. A file's end
     * does not show that, because files are filled in advance and recycled. If none has changed, it
     * finds the last byte of each that is not zero.
     */
    List<Position> newestBytes(Pattern paths, Map<Path, byte[]> before) throws IOException {
        var newest = new ArrayList<Position>();
        contents(paths)
                .forEach(
                        (file, now) -> {
                            int at = lastChange(before.getOrDefault(file, new byte[0]), now);
                            if (at >= 0) {
                                newest.add(new Position(file, at));
                            }
                        });
        return newest.isEmpty() && !before.isEmpty() ? newestBytes(paths, Map.of()) : newest;
    }

    private static int lastChange(byte[] before, byte[] now) {
        int at = now.length - 1;
        while (at >= 0 && (now[at] == 0 || (at < before.length && now[at] == before[at]))) {
            at--;
        }
        return at;
    }

    /** Flips one bit of the eight bytes that end with this one. */
    void flipBitNear(Position last, Random random) throws IOException {
        int at = Math.max(0, last.position() - random.nextInt(Long.BYTES));
        try (var file = new RandomAccessFile(last.file().toFile(), "rw")) {
            file.seek(at);
            int flipped = file.read() ^ (1 << random.nextInt(Byte.SIZE));
            file.seek(at);
            file.write(flipped);
        }
    }

    /**
     * Replaces the bytes that end with this one with zeros, but keeps the first half of the file.
     */
    void eraseUpTo(Position last, int bytesMax) throws IOException {
        int end = last.position() + 1;
        int bytes = Math.min(bytesMax, end / 2);
        try (FileChannel channel = FileChannel.open(last.file(), StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(bytes), end - bytes);
        }
    }

    private Optional<Position> find(String entry) throws IOException {
        Pattern whole = Pattern.compile(Pattern.quote(entry) + "(?!\\d)");
        for (File segment : filesIn(dir.resolve("log/streams").toFile())) {
            for (File file : filesIn(segment)) {
                Matcher found = whole.matcher(text(file.toPath()));
                if (found.find()) {
                    return Optional.of(new Position(file.toPath(), found.start()));
                }
            }
        }
        return Optional.empty();
    }

    /** None if the node has removed the directory meanwhile. */
    private static List<File> filesIn(File dir) {
        File[] files = dir.listFiles();
        return files == null ? List.of() : Arrays.asList(files);
    }

    private static String text(Path file) throws IOException {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException removed) {
            return "";
        }
    }
}
