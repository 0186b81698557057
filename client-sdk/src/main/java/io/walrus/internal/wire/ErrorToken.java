package io.walrus.internal.wire;

import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The fixed words with which an error message starts if programs need more than its code, as in
 * {@code END 7: GROWN: the topic now has 3 partitions}. New codes would not do, because released
 * clients retry only those that they know. The text after the tokens may be reworded freely.
 *
 * <p>Versions up to 0.4.0 send and match phrases instead of some tokens. These phrases must never
 * change. Each contains a space, so no name of a topic, cursor or group can be taken for one.
 */
public enum ErrorToken {
    /** The request must name one of this many partitions. */
    PARTITIONED,
    /** A conditional append was refused, and the partition ends at this offset. */
    END,
    /** The topic has more partitions than the key was routed by. */
    GROWN,
    /** The client's login was refused, and it keeps trying. Only the client creates this error. */
    LOGIN_INTERRUPTED,
    /** The request has stopped waiting for the object store, because it delayed others. */
    GAVE_WAY(" \\(gave way to later requests\\)\\z", " (gave way to later requests)"),
    /** The entries are on their way from the object store. */
    DOWNLOADING(
            "is being downloaded from the object store",
            " (it is being downloaded from the object store)"),
    /** The object store fails or is too slow. */
    STORE_UNAVAILABLE("the object store is unavailable", " (the object store is unavailable)"),
    /** A replica has copied this many entries of a segment, and continues. */
    COPYING(" is copying ", " (a replica is copying the segment)"),
    /** A node must copy this many segments before it can leave. */
    SEGMENTS_LEFT(
            "still has to copy (\\d{1,18}) segments to others",
            " (it still has to copy %s segments to others)"),
    /** Likewise, and its latest copy has failed. */
    COPY_FAILED(
            "still has to copy (\\d{1,18}) segments to others \\(",
            "; it still has to copy %s segments to others (a copy failed)");

    /** Finds one token after another from the start of a message, and none inside its text. */
    private static final Pattern NEXT =
            Pattern.compile(
                    Arrays.stream(values())
                            .map(ErrorToken::name)
                            .collect(
                                    Collectors.joining("|", "\\G(", ")(?: (\\d{1,18}))?:(?: |$)")));

    private final Optional<Pattern> releasedPhrase;

    /** Supplies the released phrase to a text that lacks it. */
    private final String suffix;

    ErrorToken() {
        this.releasedPhrase = Optional.empty();
        this.suffix = "";
    }

    ErrorToken(String releasedPhrase, String suffix) {
        this.releasedPhrase = Optional.of(Pattern.compile(releasedPhrase));
        this.suffix = suffix;
    }

    /** Returns a message in which every release recognizes this token. */
    public String mark(String text) {
        return name() + ": " + text + (phraseIn(text).isPresent() ? "" : suffix);
    }

    /** Likewise, for a token that has a number. */
    public String mark(long number, String text) {
        String added = phraseIn(text).isPresent() ? "" : suffix.formatted(number);
        return name() + " " + number + ": " + text + added;
    }

    /** Returns whether a message has this token. The caller checks the error's code. */
    public boolean isIn(String message) {
        return numberIn(message).isPresent();
    }

    /** Returns the token's number, 0 if it has none, or empty if the message lacks the token. */
    public OptionalLong numberIn(String message) {
        boolean hasTokens = false;
        for (Matcher token = NEXT.matcher(message); token.find(); hasTokens = true) {
            if (token.group(1).equals(name())) {
                return OptionalLong.of(token.group(2) == null ? 0 : Long.parseLong(token.group(2)));
            }
        }
        // A released node adds its phrase to the tokens of a reply that it has forwarded.
        boolean mayHavePhrase = !hasTokens || (this == GAVE_WAY && DOWNLOADING.isIn(message));
        return mayHavePhrase ? phraseIn(message) : OptionalLong.empty();
    }

    /** Inserts some words between the tokens of a message and its text. */
    public static String withContext(String context, String message) {
        int text = NEXT.matcher(message).results().mapToInt(token -> token.end()).max().orElse(0);
        return message.substring(0, text) + context + message.substring(text);
    }

    /** Returns whether a released node has refused a step of RESTORE that it does not know. */
    public static boolean isReleasedUnknownStep(String message) {
        return message.contains("the step must be");
    }

    /** Returns whether a warning of a release without HEALTH is about an unfinished restore. */
    public static boolean isReleasedRestoreWarning(String warning) {
        return warning.startsWith("a restore ");
    }

    /** Earlier releases wrote empty dead letters with this reason for entries that were gone. */
    public static boolean isReleasedGoneReason(String why) {
        return why.startsWith("no node has the entry any more; ");
    }

    private OptionalLong phraseIn(String text) {
        return releasedPhrase.map(phrase -> phrase.matcher(text)).filter(Matcher::find).stream()
                .mapToLong(found -> found.groupCount() == 0 ? 0 : Long.parseLong(found.group(1)))
                .findFirst();
    }
}
