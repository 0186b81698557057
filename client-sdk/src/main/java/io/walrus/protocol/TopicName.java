package io.walrus.protocol;

/**
 * Validates the names of topics, cursors and groups. A name consists of characters from {@code
 * [A-Za-z0-9._-]}, and must not be {@code .} or {@code ..}. A topic's name has up to 249
 * characters, a cursor's up to 128, and a group's up to {@link GroupCommand#NAME_LENGTH_MAX}. A
 * topic's name may be followed by the number of a {@link Partition}, as in {@code orders@3}.
 */
public final class TopicName {

    /** The maximum length of a topic's name without a partition. Each character is one byte. */
    public static final int TOPIC_LENGTH_MAX = 249;

    /**
     * The maximum length of a cursor's name. Topic names have the same limit until every node of
     * the cluster supports partitions.
     */
    public static final int LENGTH_MAX = 128;

    /** The length of {@code @9999}. */
    static final int SUFFIX_LENGTH_MAX = 5;

    static final String RULE =
            "1-249 characters from A-Z a-z 0-9 . _ - (but not . or ..), optionally followed by a partition from @0 to @9999";

    static final String CURSOR_RULE = "1-128 characters from A-Z a-z 0-9 . _ - (but not . or ..)";

    private TopicName() {}

    /**
     * Returns the name if it is valid for a topic or a partition.
     *
     * @throws IllegalArgumentException if the name is invalid or null
     */
    public static String check(String name) {
        if (!isLegal(name)) {
            throw illegal(name, RULE);
        }
        return name;
    }

    /**
     * Returns the name if it is valid for a cursor.
     *
     * @throws IllegalArgumentException if the name is invalid or null
     */
    public static String checkCursor(String name) {
        if (!isLegalCursor(name)) {
            throw illegal(name, CURSOR_RULE);
        }
        return name;
    }

    /**
     * Returns true if the name is valid for a topic or a partition, and false if it is invalid or
     * null.
     */
    public static boolean isLegal(String name) {
        if (name == null) {
            return false;
        }
        int end = legalPrefixLength(name);
        return isName(name, end, TOPIC_LENGTH_MAX) && (end == name.length() || isSuffix(name, end));
    }

    /** Returns true if the name is valid for a cursor, and false if it is invalid or null. */
    public static boolean isLegalCursor(String name) {
        return name != null
                && isName(name, name.length(), LENGTH_MAX)
                && legalPrefixLength(name) == name.length();
    }

    /** Returns whether a valid name addresses a single partition, as {@code orders@0} does. */
    public static boolean hasPartition(String name) {
        return name.indexOf('@') >= 0;
    }

    private static int legalPrefixLength(String name) {
        int end = 0;
        while (end < name.length() && isLegalCharacter(name.charAt(end))) {
            end++;
        }
        return end;
    }

    private static boolean isName(String name, int end, int lengthMax) {
        boolean isDots = end == 1 && name.startsWith(".") || end == 2 && name.startsWith("..");
        return 1 <= end && end <= lengthMax && !isDots;
    }

    /** Leading zeros are refused, so that each partition has exactly one name. */
    private static boolean isSuffix(String name, int at) {
        int length = name.length() - at;
        if (name.charAt(at) != '@' || length < 2 || length > SUFFIX_LENGTH_MAX) {
            return false;
        }
        for (int i = at + 1; i < name.length(); i++) {
            if (name.charAt(i) < '0' || name.charAt(i) > '9') {
                return false;
            }
        }
        return length == 2 || name.charAt(at + 1) != '0';
    }

    private static IllegalArgumentException illegal(String name, String rule) {
        return new IllegalArgumentException(
                "a name must be " + rule + ", got " + (name == null ? "null" : Escaped.text(name)));
    }

    static boolean isLegalCharacter(int character) {
        return 'a' <= character && character <= 'z'
                || '0' <= character && character <= '9'
                || 'A' <= character && character <= 'Z'
                || character == '-'
                || character == '_'
                || character == '.';
    }
}
