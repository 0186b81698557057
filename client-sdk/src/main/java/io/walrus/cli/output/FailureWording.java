package io.walrus.cli.output;

import io.walrus.internal.wire.Advice;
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
        return withoutOwnVerb(Advice.inCommands(message));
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

    /**
     * Replaces the verb that the command has sent, and drops any that is offered beside a command.
     */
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
                .replaceAll(
                        "('walrus [a-z ]+'(?: commands)?),? or " + VERB + "(?: and " + VERB + ")?",
                        "$1")
                .replaceAll("the reply to " + VERB, "the reply");
    }
}
