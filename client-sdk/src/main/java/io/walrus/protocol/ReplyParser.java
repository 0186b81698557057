package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;

/**
 * Parses the body of a frame as the reply to a given verb. This class is stateless and may be
 * called from any thread.
 */
public final class ReplyParser {

    private static final Reply.Err BARE_ERR = new Reply.Err(ErrorCode.UNRECOGNISED, "");

    private ReplyParser() {}

    /**
     * Parses the bytes in {@code [start, end)}. Payloads in the result are slices of {@code bytes}.
     *
     * @throws MalformedReplyException if the bytes are not a valid reply to the verb. No input
     *     causes any other exception.
     */
    public static Reply parse(Verb verb, Buffer bytes, int start, int end) {
        Words words = new Words(bytes, start, end);
        if (words.is("ERR")) {
            return err(words);
        }
        Reply reply = verb.reply().read(words);
        if (reply == null) {
            throw new MalformedReplyException(
                    verb, verb.reply().usage(), Escaped.text(bytes, start, end));
        }
        return reply;
    }

    private static Reply err(Words words) {
        if (!words.next()) {
            return BARE_ERR;
        }
        ErrorCode code = ErrorCode.ofWireName(words.text());
        if (code == ErrorCode.UNRECOGNISED) {
            return new Reply.Err(code, words.textToEnd());
        }
        return new Reply.Err(code, words.rest() ? words.text() : "");
    }
}
