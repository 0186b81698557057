package io.walrus.node.peer;

import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * What another node did with entries that were forwarded to it, in their order.
 *
 * @param parts outcomes of the first entries
 * @param remaining how many entries at the end were certainly not stored and may be routed again
 * @param why what the other node said about those
 */
public record ForwardedAppend(List<Part> parts, int remaining, String why) {

    /**
     * {@code count} entries in a row: stored from a {@link Reply.Place} on, or failed with a {@link
     * Reply.Err}.
     */
    public record Part(int count, Reply reply) {

        public boolean isStored() {
            return reply instanceof Reply.Place;
        }

        public int segment() {
            return ((Reply.Place) reply).segment();
        }

        public long offset() {
            return ((Reply.Place) reply).offset();
        }

        /** Why the entries are not known to be stored. */
        public Reply.Err error() {
            return reply instanceof Reply.Err err
                    ? err
                    : new Reply.Err(ErrorCode.UNKNOWN, "the leader sent an unexpected reply");
        }
    }

    /** Whether all entries were stored in a row, or all may be routed again. */
    public boolean isUniform() {
        return parts.isEmpty() || (remaining == 0 && parts.size() == 1 && parts.get(0).isStored());
    }

    /** The answer that each entry would have had if it had been forwarded alone. */
    public List<ForwardedAppend> split() {
        var answers = new ArrayList<ForwardedAppend>();
        for (Part part : parts) {
            for (int i = 0; i < part.count(); i++) {
                Reply reply =
                        part.reply() instanceof Reply.Place first
                                ? new Reply.Place(first.segment(), first.offset() + i)
                                : part.reply();
                answers.add(PeerLinks.ofBatch(1, reply));
            }
        }
        answers.addAll(Collections.nCopies(remaining, new ForwardedAppend(List.of(), 1, why)));
        return answers;
    }
}
