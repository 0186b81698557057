package io.walrus.cli.output;

import io.walrus.protocol.Verb;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Rewords the errors of nodes and of the client library for people who type commands instead of the
 * protocol's verbs. It happens here because a node of any release may have sent the text.
 */
public final class FailureWording {

    /** What is shown instead of a token. */
    public static final String HIDDEN = "(hidden)";

    private static final String THIS_COMMAND = "this command";

    /** What {@code walrus token} creates. */
    private static final Pattern TOKEN = Pattern.compile("wt-[A-Za-z0-9_-]{43}(?![A-Za-z0-9_-])");

    private static final String VERB =
            Arrays.stream(Verb.values())
                    .map(Verb::name)
                    .collect(Collectors.joining("|", "(?:", ")\\b"));

    /** The start of a failure of the client library, such as {@code PUT orders (5 bytes): }. */
    private static final String REQUEST =
            "(^|[:;] | \\()" + VERB + "%s(?: \\d+)*(?: \\((?:\\d+ \\w+|hidden)\\))?: ";

    /** Replaces what a node of an earlier release says about a new verb or a partition's name. */
    private static final String NEEDS_UPGRADE =
            "the node runs an earlier release, which has no records, topic offsets or partitions; upgrade all nodes of the cluster";

    private FailureWording() {}

    /** Returns a message in which commands have replaced the verbs. */
    static String inCommands(String message) {
        return withoutOwnVerb(adviceInCommands(message));
    }

    /**
     * Replaces the request that prefixes an error of the client library by its topic. Do not pass
     * other text, in which a file, a topic or a line of input could look like a request.
     */
    public static String withoutRequest(String error) {
        return error.replaceAll(REQUEST.formatted(" ([\\w.@-]+)"), "$1topic $2: ")
                .replaceAll(REQUEST.formatted(""), "$1");
    }

    /** Names the command that failed, such as {@code walrus backup}, in a reworded message. */
    static String naming(String command, String message) {
        return message.replace("to run " + THIS_COMMAND, "to run '" + command + "'")
                .replace("support " + THIS_COMMAND, "support '" + command + "'");
    }

    /** Hides a token that was typed where it does not belong. */
    public static String withoutTokens(String text) {
        return TOKEN.matcher(text).replaceAll(HIDDEN);
    }

    /** Replaces the verbs that a message recommends. */
    private static String adviceInCommands(String message) {
        return message.replace("create it with REGISTER", "create it with walrus topic create")
                .replace(
                        "(SEEK moves it back)", "(use 'walrus cursor seek --back' to move it back)")
                .replaceFirst(
                        "STATE (tells|lists) its segments",
                        "'walrus topic describe' lists its segments")
                .replaceFirst("STATE (\\S+) reports", "'walrus topic partitions $1' reports")
                .replaceAll(
                        "('walrus [a-z ]+'(?: commands)?),? or " + VERB + "(?: and " + VERB + ")?",
                        "$1")
                .replace(
                        "send AUTH <token> first",
                        "pass it with --token-file FILE, WALRUS_TOKEN or a profile")
                .replace(
                        "log in with AUTH",
                        "log in with --login NAME, --token-file FILE or a profile")
                .replace("does it require TLS?", "does it require TLS (--tls-ca FILE, or --tls)?")
                .replace("LEAVE force leaves", "'walrus node leave --force' leaves")
                .replace("LEAVE does that", "use 'walrus node leave' instead")
                .replace("look for them with FIND", "look for them with 'walrus tail'")
                .replaceFirst("SKIP (\\S+) 0 0 moves", "'walrus cursor skip $1' moves")
                .replaceFirst("REMOVE (\\d+) force gives", "'walrus node remove $1 --force' gives");
    }

    /** Replaces the verb that the command has sent. */
    private static String withoutOwnVerb(String message) {
        return message.replaceFirst(
                        "no such command: .?(APPENDR|READR|READX|GETR|TAKER|LOCATE|OFFSETOF|OFFSETS|TRIM|PARTS)\\b.*",
                        NEEDS_UPGRADE)
                .replaceFirst("a name is 1-128 .*; came: .?[\\w.-]+@\\d+.?$", NEEDS_UPGRADE)
                .replaceFirst(
                        "no such command: .?" + VERB + "(?:[^.]*)",
                        "the node runs an earlier release, which does not support "
                                + THIS_COMMAND
                                + "; upgrade all nodes of the cluster")
                .replaceFirst("; usage: " + VERB + "[^.]*(?:\\.\\.\\.)?", "")
                .replaceAll(
                        "(to run|to repeat|not support|server refused) " + VERB,
                        "$1 " + THIS_COMMAND)
                .replaceAll(VERB + "( serves one| applies to all)", THIS_COMMAND + "$1")
                .replaceAll("the reply to " + VERB, "the reply");
    }
}
