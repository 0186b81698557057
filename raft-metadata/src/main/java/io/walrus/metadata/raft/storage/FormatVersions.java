package io.walrus.metadata.raft.storage;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.MetadataStartException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Refuses a member's directory that a newer release has written, before anything in it changes.
 * Blocking; reads the first bytes of each file. What else is wrong with a file is found later.
 */
public final class FormatVersions {

    private static final System.Logger LOG = System.getLogger(FormatVersions.class.getName());
    private static final int HEAD_BYTES = 256;

    /** The version as the file's first bytes tell it. */
    private record Format(Pattern head, int known) {

        /** One whose files begin with a name that ends with its version. */
        static Format named(String name) {
            int versionAt = name.lastIndexOf('-') + 1;
            return new Format(
                    Pattern.compile(name.substring(0, versionAt) + "(\\d{1,9}) "),
                    Integer.parseInt(name.substring(versionAt)));
        }
    }

    private static final Format IDENTITY =
            new Format(Pattern.compile("\\{\"v\":(\\d{1,9}),"), MetadataCodec.VERSION);
    private static final Format VOTE = Format.named(FileVoteStorage.FORMAT);
    private static final Format LOG_END = Format.named(SyncedEnd.FORMAT);
    private static final Format STATE = Format.named(StateFile.FORMAT);

    /** The JSON behind the first line of a state. */
    private static final Format STATE_CONTENT =
            new Format(Pattern.compile("[^\\n]*\\n\\{\"v\":(\\d{1,9}),"), MetadataCodec.VERSION);

    private FormatVersions() {}

    public static void check(Path directory) {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                check(file, head(file));
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.log(
                    System.Logger.Level.DEBUG,
                    "Cannot check the format versions in {0}, so any error is left for startup to report: {1}",
                    directory,
                    e);
        }
    }

    private static void check(Path file, byte[] head) {
        for (Format format : formatsOf(file)) {
            Matcher version = format.head.matcher(new String(head, StandardCharsets.ISO_8859_1));
            if (version.lookingAt() && Integer.parseInt(version.group(1)) > format.known) {
                throw newer(file, version.group(1), format.known);
            }
        }
        if (file.toString().endsWith(".log") && head.length >= LogFormat.HEADER_BYTES) {
            ByteBuffer header = ByteBuffer.wrap(head, 0, LogFormat.HEADER_BYTES).slice();
            if (LogFormat.isOtherVersion(header)) {
                throw newer(file, Integer.toString(header.getInt(8)), LogFormat.VERSION);
            }
        }
    }

    private static List<Format> formatsOf(Path file) {
        return switch (file.getFileName().toString()) {
            case StoreFiles.IDENTITY, StoreFiles.BOOTS, StoreFiles.REJOIN -> List.of(IDENTITY);
            case "vote" -> List.of(VOTE);
            case SyncedEnd.NAME -> List.of(LOG_END);
            case StateFile.NAME -> List.of(STATE, STATE_CONTENT);
            default -> List.of();
        };
    }

    private static byte[] head(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(HEAD_BYTES);
        }
    }

    private static MetadataStartException newer(Path file, String found, int known) {
        return new MetadataStartException(
                ("%s has format %s, but this release only reads formats up to %d. "
                                + "Nothing was changed. Start the release that wrote it")
                        .formatted(file, found, known));
    }
}
