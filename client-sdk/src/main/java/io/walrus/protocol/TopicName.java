package io.walrus.protocol;

/**
 * Validates the names of topics, cursors and groups. A name has 1 to 128 characters from {@code
 * [A-Za-z0-9._-]}, and must not be {@code .} or {@code ..}. Group names are further limited to
 * {@link GroupCommand#NAME_LENGTH_MAX} characters.
 */
public final class TopicName {

    /** The maximum length of a name. Each character is one byte. */
    public static final int LENGTH_MAX = 128;

    static final String RULE = "1-128 characters from A-Z a-z 0-9 . _ - (but not . or ..)";

    private TopicName() {}

    /**
     * Returns the name if it is valid.
     *
     * @throws IllegalArgumentException if the name is invalid or null
     */
    public static String check(String name) {
        if (!isLegal(name)) {
            throw new IllegalArgumentException(
                    "a name must be "
                            + RULE
                            + ", got "
                            + (name == null ? "null" : Escaped.text(name)));
        }
        return name;
    }

    /** Returns true if the name is valid, and false if it is invalid or null. */
    public static boolean isLegal(String name) {
        if (name == null || name.isEmpty() || name.length() > LENGTH_MAX) {
            return false;
        }
        for (int i = 0; i < name.length(); i++) {
            if (!isLegalCharacter(name.charAt(i))) {
                return false;
            }
        }
        return !name.equals(".") && !name.equals("..");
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
