package io.walrus.client;

import io.walrus.internal.wire.Advice;
import io.walrus.protocol.Verb;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rewords an error for programmers who call methods instead of sending the protocol's verbs. It
 * happens in the client because a node of any release may have sent the text. Only known phrases
 * are replaced, since a topic may have the name of a verb.
 */
final class MethodWording {

    private record Phrase(Pattern pattern, String replacement) {
        Phrase(String pattern, String replacement) {
            this(Pattern.compile(pattern.replace("<VERB>", VERB)), replacement);
        }
    }

    private static final String VERB =
            Arrays.stream(Verb.values())
                    .map(Verb::name)
                    .collect(Collectors.joining("|", "(?<verb>", ")\\b"));

    private static final String METHOD = "<METHOD>";
    private static final String REQUEST = "(?<=^|[:;] | \\()<VERB>";

    /** These name the request that has failed. {@link Advice} has what a message recommends. */
    private static final List<Phrase> PHRASES =
            List.of(
                    new Phrase("server refused AUTH", "server refused the login"),
                    new Phrase("server refused HELLO", "server refused the connection"),
                    new Phrase("AUTH \\(hidden\\): ", "the login: "),
                    new Phrase("; usage: <VERB>[^;(]*(?<! )", ""),
                    new Phrase(
                            "no such command: '?<VERB>'?(; commands are [^;(]*(?<! ))?",
                            "no such command; a node runs an earlier release, which does not support <METHOD>, so upgrade all nodes"),
                    new Phrase(
                            REQUEST + " (?<topic>[\\w.@-]+)( -?\\d+)*(?=( \\(\\d+ \\w+\\))?: )",
                            "<METHOD> on topic ${topic}"),
                    new Phrase(REQUEST + "(?=: )", METHOD),
                    new Phrase("allowed to run <VERB>", "allowed to call <METHOD>"),
                    new Phrase(
                            "(?<=to repeat |not support |reply to |an entry of |returned by )<VERB>",
                            METHOD),
                    new Phrase("\\b<VERB>(?= serves one| applies to all)", METHOD));

    private MethodWording() {}

    /**
     * @param asked the verb of the caller's request, if it is known; the client or a node may have
     *     passed that request on with another verb
     */
    static String of(String message, @Nullable Verb asked) {
        String text = Advice.inMethods(message);
        for (Phrase phrase : PHRASES) {
            Matcher found = phrase.pattern().matcher(text);
            text = found.replaceAll(match -> replacement(phrase, found, asked));
        }
        return text;
    }

    private static String replacement(Phrase phrase, Matcher found, @Nullable Verb asked) {
        if (!phrase.replacement().contains(METHOD)) {
            return phrase.replacement();
        }
        return Optional.ofNullable(asked)
                .map(MethodWording::methodOf)
                .or(() -> Optional.ofNullable(methodOf(Verb.valueOf(found.group("verb")))))
                .map(method -> phrase.replacement().replace(METHOD, method + "()"))
                .orElse("$0");
    }

    /**
     * Returns the method that sends a verb, which belongs to {@link WalrusClient} unless it names
     * another type. Returns null if a program can only pass the verb to {@link WalrusClient#send}.
     */
    static @Nullable String methodOf(Verb verb) {
        return switch (verb) {
            case REGISTER, CREATE -> "register";
            case CONFIG -> "configure";
            case PARTS -> "setPartitions";
            case TOPICS -> "topics";
            case DELETE -> "delete";
            case PUT -> "put";
            case APPEND, APPENDTO, APPENDP, APPENDZ, LEADER, FIND -> "append";
            case APPENDB, BATCHTO -> "appendBatch";
            case APPENDR -> "appendRecords";
            case APPENDIF -> "appendIfAt";
            case APPENDK -> "appendIfUnchanged";
            case GET -> "get";
            case GETB, GETM, GETR -> "getBatch";
            case PEEK -> "peek";
            case FETCH -> "fetch";
            case READ, READT -> "read";
            case READR, READX, READZ, TXREAD -> "readRecords";
            case READKEY, HISTORY, SETTLE -> "readKey";
            case WAIT, WAITANY -> "waitFor";
            case PLACE -> "placeAt";
            case LOCATE -> "locate";
            case OFFSETOF -> "topicOffset";
            case OFFSETS -> "offsets";
            case CURSOR -> "cursor";
            case CURSORS -> "cursors";
            case COMMIT -> "commit";
            case SEEK -> "seek";
            case CURSDEL -> "deleteCursor";
            case TRIM -> "trim";
            case KEEP -> "setRetention";
            case KEEPALL -> "setClusterRetention";
            case EXCESS -> "previewRetention";
            case PREVIEW -> "preview";
            case STATE -> "state";
            case USAGE -> "usage";
            case COUNT -> "entryCount";
            case METRICS -> "metrics";
            case HEALTH -> "healthReport";
            case HELLO -> "serverReport";
            case MISSING -> "missingSegments";
            case ASIDE -> "setAsideList";
            case UPGRADE -> "upgradeCluster";
            case GROUPSET, GROUPKEY -> "TopicGroup.create";
            case GROUP -> "TopicGroup.state";
            case GROUPMOV -> "TopicGroup.moveTo";
            case GROUPDEL -> "TopicGroup.delete";
            case TAKE, TAKER, TAKEANY -> "TopicGroup.take";
            case ACK -> "TopicGroup.acknowledge";
            case GIVEBACK, EXCUSE -> "TopicGroup.giveBack";
            case REJECT -> "TopicGroup.deadLetter";
            case EXTEND -> "TopicGroup.extend";
            case REDRIVE -> "TopicGroup.redrive";
            case TXINIT, TXEND -> "transaction";
            case TXSTATE, TXCHECK -> "partitionStatus";
            case TXLIST -> "transactionList";
            case TXAPPEND -> "Transaction.append";
            case TXCURSOR -> "Transaction.commitCursor";
            case TXACK -> "Transaction.acknowledge";
            default -> null;
        };
    }
}
