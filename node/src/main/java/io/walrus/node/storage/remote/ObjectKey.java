package io.walrus.node.storage.remote;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The key of a segment's object or of a manifest, in the form {@code
 * OWNER/TOPICID/GROUP/FIRST-LAST-RANDOM}. A group has a thousand segment numbers, which limits the
 * size of a listing.
 *
 * @param owner includes the location if the key is an attached one
 * @param first the number of the object's segment, or of the first one that a manifest lists
 * @param last the same number, or that of the last one that a manifest lists
 * @param random a {@linkplain RemoteStore#randomName random name}
 */
public record ObjectKey(String owner, long topicId, int first, int last, String random) {
    private static final int GROUP_SEGMENTS = 1_000;
    private static final Pattern FORM =
            Pattern.compile("((?:[^#]+#)?[^/#]+)/(\\d+)/\\d+/(\\d+)-(\\d+)-([0-9a-f]{16})");

    /** Returns empty for a key that no node would have chosen. */
    public static Optional<ObjectKey> parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            var key =
                    new ObjectKey(
                            parts.group(1),
                            Long.parseLong(parts.group(2)),
                            Integer.parseInt(parts.group(3)),
                            Integer.parseInt(parts.group(4)),
                            parts.group(5));
            return Optional.of(key).filter(parsed -> parsed.toString().equals(text));
        } catch (NumberFormatException tooLarge) {
            return Optional.empty();
        }
    }

    /** Returns the prefix of all keys that an owner has written for a partition. */
    public static String prefixOfPartition(String owner, long topicId) {
        return owner + "/" + topicId + "/";
    }

    /** Returns whether another key, of any owner, is for some of this key's segments. */
    public boolean covers(String key) {
        return parse(key)
                .filter(
                        other ->
                                other.topicId == topicId
                                        && first <= other.first
                                        && other.last <= last)
                .isPresent();
    }

    /** Returns whether another key, of any owner, shares a segment with this one. */
    public boolean overlaps(ObjectKey other) {
        return other.topicId == topicId && other.first <= last && first <= other.last;
    }

    /** Returns the prefixes of an owner's keys that this key may cover. */
    public Stream<String> prefixesOf(String anyOwner) {
        return IntStream.rangeClosed(first / GROUP_SEGMENTS, last / GROUP_SEGMENTS)
                .mapToObj(group -> prefixOf(anyOwner, group));
    }

    @Override
    public String toString() {
        return prefixOf(owner, first / GROUP_SEGMENTS) + first + "-" + last + "-" + random;
    }

    private String prefixOf(String anyOwner, int group) {
        return prefixOfPartition(anyOwner, topicId) + group + "/";
    }
}
