package io.walrus.internal.wire;

import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What an error recommends, in the terms of the protocol, of the Java client and of the command
 * line.
 *
 * <p>A message carries the first form, and a client replaces it with its own. Released clients do
 * so too, so the first form must never change. {@code %s} stands for a name or a number, and an
 * empty form keeps the protocol's. Only whole phrases are replaced, since a topic may have the name
 * of a verb.
 */
public enum Advice {
    CREATE_TOPIC_FIRST(
            "unknown topic; create it with REGISTER",
            "unknown topic; create it with register()",
            "unknown topic; create it with walrus topic create"),
    CREATE_TOPIC(
            "create it with REGISTER %s",
            "create it with register(\"%s\")", "create it with walrus topic create %s"),
    CREATE_GROUP(
            "create it with 'walrus group create' or GROUPSET",
            "create it with TopicGroup.create()",
            "create it with 'walrus group create'",
            "create it with GROUPSET"),
    /** The metadata module, which cannot use this class, has a copy of the first form. */
    MANAGE_GROUPS(
            "use the 'walrus group' commands, or GROUP and GROUPSET",
            "use the 'walrus group' commands, or the methods of TopicGroup",
            "use the 'walrus group' commands"),
    SEEK_BACK(
            "(SEEK moves it back)",
            "(seek() moves it back)",
            "(use 'walrus cursor seek --back' to move it back)"),
    LIST_SEGMENTS(
            "STATE lists its segments",
            "topicState() lists its segments",
            "'walrus topic describe' lists its segments",
            "STATE tells its segments"),
    COUNT_PARTITIONS(
            "STATE %s reports",
            "partitions(\"%s\") reports", "'walrus topic partitions %s' reports"),
    CHECK_STATE("'walrus state' or STATE", "topicState()", "'walrus state'"),
    SKIP_ENTRY(
            "SKIP %s 0 0 moves", "'walrus cursor skip %s' moves", "'walrus cursor skip %s' moves"),
    FIND_ENTRIES(
            "look for them with FIND",
            "look for them with a reader",
            "look for them with 'walrus tail'"),
    SEND_TOKEN(
            "send AUTH <token> first",
            "use setToken() or setLogin() of WalrusClientOptions",
            "pass it with --token-file FILE, WALRUS_TOKEN or a profile"),
    LOG_IN(
            "log in with AUTH, or log in again if",
            "use setToken() or setLogin() of WalrusClientOptions, and check whether",
            "log in with --login NAME, --token-file FILE or a profile, or log in again if"),
    NAME_PARTITION("to %s, or use a client that supports partitions", "to %s", ""),
    USE_TLS("does it require TLS?", "", "does it require TLS (--tls-ca FILE, or --tls)?"),
    LEAVE("LEAVE does that", "", "use 'walrus node leave' instead"),
    FORCE_LEAVE("LEAVE force leaves", "", "'walrus node leave --force' leaves"),
    FORCE_REMOVE("REMOVE %s force gives", "", "'walrus node remove %s --force' gives");

    private static final String ARGUMENT = "%s";

    private final String inProtocol;
    private final String inMethods;
    private final String inCommands;
    private final Pattern pattern;

    Advice(String inProtocol, String inMethods, String inCommands, String... inEarlierReleases) {
        this.inProtocol = inProtocol;
        this.inMethods = inMethods;
        this.inCommands = inCommands;
        this.pattern =
                Pattern.compile(
                        Stream.concat(Stream.of(inProtocol), Stream.of(inEarlierReleases))
                                .map(
                                        form ->
                                                Pattern.quote(form)
                                                        .replace(ARGUMENT, "\\E([\\w.@-]+)\\Q"))
                                .collect(Collectors.joining("|")));
    }

    /** Returns the text for an error message. */
    public String text() {
        return inProtocol;
    }

    /** Likewise, for advice that names something. */
    public String about(Object subject) {
        return inProtocol.replace(ARGUMENT, subject.toString());
    }

    public static String inMethods(String message) {
        return translate(message, advice -> advice.inMethods);
    }

    public static String inCommands(String message) {
        return translate(message, advice -> advice.inCommands);
    }

    private static String translate(String message, Function<Advice, String> form) {
        String text = message;
        for (Advice advice : values()) {
            String wanted = form.apply(advice);
            if (!wanted.isEmpty()) {
                text =
                        advice.pattern
                                .matcher(text)
                                .replaceAll(
                                        found -> wanted.replace(ARGUMENT, advice.subjectIn(found)));
            }
        }
        return text;
    }

    /** Only a whole topic can be created. */
    private String subjectIn(MatchResult found) {
        String subject = found.groupCount() == 0 ? "" : found.group(1);
        return this == CREATE_TOPIC ? subject.replaceFirst("@\\d+$", "") : subject;
    }
}
