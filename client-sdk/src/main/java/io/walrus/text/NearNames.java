package io.walrus.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Suggests known names for a misspelled one. */
public final class NearNames {

    private static final int NAMES_MAX = 3;
    private static final int LETTERS_WRONG_MAX = 2;

    private NearNames() {}

    /**
     * Returns the names that differ from the given word only in case or punctuation. If there are
     * none, returns up to three names that contain the word or are within two edits of it, closest
     * first.
     */
    public static List<String> of(String came, Collection<String> names) {
        String word = plain(came);
        List<String> same = names.stream().filter(name -> plain(name).equals(word)).toList();
        if (!same.isEmpty() || word.isEmpty()) {
            return same;
        }
        return names.stream()
                .filter(
                        name ->
                                plain(name).contains(word)
                                        || lettersWrong(word, plain(name)) <= LETTERS_WRONG_MAX)
                .sorted(Comparator.comparingInt(name -> lettersWrong(word, plain(name))))
                .limit(NAMES_MAX)
                .toList();
    }

    /**
     * Returns a "did you mean" question for the end of a message, or an empty string if no name is
     * similar.
     */
    public static String question(String came, Collection<String> names) {
        List<String> near = of(came, names);
        return near.isEmpty() ? "" : "did you mean '" + String.join("' or '", near) + "'?";
    }

    private static String plain(String name) {
        return name.replaceAll("[^A-Za-z0-9]", "").toLowerCase(Locale.ROOT);
    }

    /** How many letters are to be changed, put in or taken out (Levenshtein's distance). */
    private static int lettersWrong(String from, String to) {
        int[] row = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[to.length()];
    }
}
