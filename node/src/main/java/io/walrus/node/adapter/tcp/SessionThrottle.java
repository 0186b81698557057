package io.walrus.node.adapter.tcp;

import io.walrus.internal.KeyPage;
import io.walrus.internal.PlacedBatch;
import io.walrus.metadata.AccessPolicy;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.peer.ReplyEntries;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.QuotaAccount;
import io.walrus.node.security.access.Quotas;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import java.util.function.Supplier;

/**
 * Applies a user's quotas to a native connection. Event loop only.
 *
 * <p>Requests wait before they start, so a pause holds no reply and uses up no hold on an entry.
 * The intake parses only a little ahead, and a long frame waits before its memory is reserved.
 */
final class SessionThrottle {
    private static final int STEP_BYTES_MIN = 2 << 10;
    private static final int STEP_BYTES_MAX = 64 << 10;

    /** A longer frame is presumed to be an append. */
    private static final int SHORT_FRAME_BYTES_MAX = 16 << 10;

    private final Quotas quotas;
    private final NativeVerbs verbs;
    private final QuotaAccount produced;
    private final QuotaAccount consumed;
    private boolean isExempt;
    private boolean isAppending;
    private boolean isLoggingIn;

    SessionThrottle(
            Quotas quotas, NativeVerbs verbs, Supplier<Identity> identity, Runnable onTurn) {
        this.quotas = quotas;
        this.verbs = verbs;
        this.produced = quotas.open(AccessPolicy.PRODUCE_RATE, identity, onTurn);
        this.consumed = quotas.open(AccessPolicy.CONSUME_RATE, identity, onTurn);
    }

    /** The connection belongs to another node, which has already charged its own clients. */
    void exempt() {
        isExempt = true;
    }

    boolean isLimited() {
        return !isExempt && (produced.isLimited() || consumed.isLimited());
    }

    /**
     * Returns how many bytes beyond the incomplete frame may be parsed, or 0 if not even that frame
     * may.
     *
     * @param hasUnstarted whether parsed requests have yet to start
     */
    int bytesToParse(int frameBytes, boolean hasUnstarted) {
        if (!isLimited()) {
            return isLoggingIn && !quotas.isEmpty() ? 0 : Integer.MAX_VALUE;
        }
        if (isLoggingIn
                || hasUnstarted
                || (frameBytes > SHORT_FRAME_BYTES_MAX && !produced.tryTurn(frameBytes))) {
            return 0;
        }
        long credit = isAppending ? produced.creditBytes() : 0;
        return (int) Math.max(STEP_BYTES_MIN, Math.min(STEP_BYTES_MAX, credit));
    }

    /** Returns how many requests of the next batch may start. After 0, the session is woken. */
    int admit(RequestBatch batch) {
        if (!isLimited()) {
            return batch.size();
        }
        if (stores(batch)) {
            return produced.tryTurn(bytesOf(batch)) ? batch.size() : 0;
        }
        boolean isRead = startsWithRead(batch);
        int alike =
                (int)
                        batch.requests.stream()
                                .takeWhile(request -> verbs.returnsEntries(request) == isRead)
                                .count();
        if (!isRead) {
            return alike;
        }
        int reads = Math.min(alike, consumed.readsMax());
        return consumed.tryReadTurn(reads) ? reads : 0;
    }

    /** Charges an admitted batch, and returns it with the byte limits that its reads get. */
    RequestBatch start(RequestBatch batch) {
        isAppending = batch.group == Verb.Group.APPEND;
        isLoggingIn = batch.requests.get(0) instanceof Command.Auth;
        if (!isLimited()) {
            return batch;
        }
        if (stores(batch)) {
            produced.endTurn();
            produced.settle(bytesOf(batch));
        } else if (startsWithRead(batch)) {
            consumed.endTurn();
            int bytesMax = consumed.readBytesMax();
            return batch.replacedBy(
                    batch.requests.stream().map(read -> shortened(read, bytesMax)).toList());
        }
        return batch;
    }

    /** A lower byte limit would make the node expand batches, and so cost the reader more. */
    private Request shortened(Request request, int bytes) {
        return request instanceof Command.OnTopic sent
                ? Fields.replace(sent, (Command.OnTopic) limited(sent.unpinned(), bytes))
                : request;
    }

    private Request limited(Command request, int bytes) {
        if (request instanceof BatchCommand.Read read) {
            return new BatchCommand.Read(
                    read.topic(),
                    read.segment(),
                    read.offset(),
                    read.maxBytes(),
                    read.maxEntries(),
                    PlacedBatch.withTarget(read.codecs(), bytes),
                    read.relayed(),
                    read.generation(),
                    read.reach());
        }
        return verbs.limited(request, bytes);
    }

    void onReply(Request request, Reply reply) {
        isLoggingIn = false;
        if (!isAppending && !isExempt && consumed.isLimited() && verbs.returnsEntries(request)) {
            consumed.settle(costOf(request, reply));
        }
    }

    /** A filtered read costs what it has scanned, however little it returns. */
    private static long costOf(Request request, Reply reply) {
        long returned =
                ReplyEntries.of(reply).stream()
                        .mapToLong(entry -> Math.max(1, entry.length()))
                        .sum();
        boolean isFiltered = request instanceof Command command && KeyPage.isReplyTo(command);
        return isFiltered && reply instanceof Reply.Batch
                ? Math.max(returned, KeyPage.of(reply).scannedBytes())
                : returned;
    }

    boolean isWaiting() {
        return produced.isWaiting() || consumed.isWaiting();
    }

    void cancel() {
        produced.cancel();
        consumed.cancel();
    }

    private boolean startsWithRead(RequestBatch batch) {
        return verbs.returnsEntries(batch.requests.get(0));
    }

    /** The steps of a restore carry entries too. */
    private static boolean stores(RequestBatch batch) {
        return batch.group == Verb.Group.APPEND || batch.group == Verb.Group.REPLICATE;
    }

    /** Empty entries are not free. */
    private static long bytesOf(RequestBatch batch) {
        return Math.max(batch.bytes, batch.entries);
    }
}
