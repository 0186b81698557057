package io.walrus.metadata;

/**
 * Validates topic names. A name consists of 1 to 128 characters from {@code [A-Za-z0-9._-]}, and
 * must not be {@code .} or {@code ..}.
 */
public final class TopicName {
    /** The maximum length of a name, in ASCII characters. */
    public static final int LENGTH_MAX = 128;

    private TopicName() {}

    /** Returns whether the name is valid. The length is checked before the characters. */
    public static boolean isValid(String name) {
        if (name.isEmpty() || name.length() > LENGTH_MAX || name.equals(".") || name.equals("..")) {
            return false;
        }
        return name.chars().allMatch(TopicName::isAllowed);
    }

    private static boolean isAllowed(int c) {
        return ('a' <= c && c <= 'z')
                || ('A' <= c && c <= 'Z')
                || ('0' <= c && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }
}
