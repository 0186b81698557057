package io.walrus.text;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats sizes such as {@code 10GiB}, {@code 1.5 TiB}, {@code 500MB} and {@code 4096}.
 * Units such as {@code GB} are powers of 1,000, and units such as {@code GiB} and {@code G} are
 * powers of 1,024.
 */
public final class ByteSize {

    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,15}(?:[.][0-9]{1,9})?)\\s*([kmgt]?)(i?b?)");
    private static final String UNITS = "kmgt";
    private static final int BINARY = 1_024;
    private static final int DECIMAL = 1_000;
    private static final Map<String, Integer> STEPS =
            Map.of("", BINARY, "i", BINARY, "ib", BINARY, "b", DECIMAL);

    private ByteSize() {}

    /**
     * Returns the size in bytes, or an empty result if the text is not a size or does not fit in a
     * {@code long}.
     */
    public static OptionalLong parse(String text) {
        Matcher form = FORM.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!form.matches()) {
            return OptionalLong.empty();
        }
        int power = form.group(2).isEmpty() ? 0 : UNITS.indexOf(form.group(2)) + 1;
        BigDecimal bytes =
                new BigDecimal(form.group(1))
                        .multiply(BigDecimal.valueOf(STEPS.get(form.group(3))).pow(power));
        return bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0
                ? OptionalLong.empty()
                : OptionalLong.of(bytes.longValue());
    }

    /** Formats a size with at most one decimal place, such as {@code 1.5 GiB}. */
    public static String text(long bytes) {
        double shown = bytes;
        int power = 0;
        while (shown >= BINARY && power < UNITS.length()) {
            shown /= BINARY;
            power++;
        }
        String number = String.format(Locale.ROOT, "%.1f", shown).replace(".0", "");
        return power == 0
                ? bytes + " bytes"
                : number + " " + Character.toUpperCase(UNITS.charAt(power - 1)) + "iB";
    }
}
