package io.walrus.node.adapter.tcp;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.node.routing.ReplyMemory;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.Command;
import io.walrus.protocol.Refusal;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Successive requests of one socket read that may run at the same time, and their replies.
 *
 * <p>Event loop only. Requests of different groups never run at the same time on one connection, so
 * that a pipelined PUT, GET, PUT happens in that order.
 */
final class RequestBatch {

    /** Limits the memory of the replies that wait for the first one. */
    static final int READS_MAX = 32;

    /** As many proposals share the syncs of the metadata's log. */
    private static final int CREATIONS_MAX = 64;

    private static final int APPENDS_MAX = 4_096;

    final Verb.Group group;
    final List<Request> requests;
    final long bytes;
    private final Reply[] replies;
    private int settled;
    private int written;
    final int entries;
    private @Nullable Reservation reservation;
    private long heldBytes;

    /** The budget that its memory returns to, while the batch is parked. */
    private @Nullable MemoryBudget home;

    private @Nullable DeliveryRights rights;

    RequestBatch(Verb.Group group, List<Request> requests) {
        this.group = group;
        this.requests = requests;
        this.replies = new Reply[requests.size()];
        long sum = 0;
        int count = 0;
        for (Request request : requests) {
            if (request instanceof Command.Put put) {
                count++;
                sum += put.payload().length();
            } else if (request instanceof Command command) {
                List<Buffer> payloads = command.entries();
                count += payloads.size();
                for (int i = 0; i < payloads.size(); i++) {
                    sum += payloads.get(i).length();
                }
            }
        }
        this.bytes = sum;
        this.entries = count;
    }

    /** Divides requests into batches, in their order. */
    static List<RequestBatch> split(List<Request> requests) {
        if (requests.size() == 1) {
            return List.of(new RequestBatch(groupOf(requests.get(0)), requests));
        }
        var batches = new ArrayList<RequestBatch>(2);
        int from = 0;
        while (from < requests.size()) {
            Verb.Group group = groupOf(requests.get(from));
            int to = from + 1;
            while (to < requests.size()
                    && to - from < sizeMax(group)
                    && groupOf(requests.get(to)) == group
                    && !readsWhatIsAwaited(requests.get(to - 1), requests.get(to))) {
                to++;
            }
            batches.add(new RequestBatch(group, part(requests, from, to)));
            from = to;
        }
        return batches;
    }

    private static List<Request> part(List<Request> requests, int from, int to) {
        if (to - from == requests.size()) {
            return requests;
        }
        return to - from == 1
                ? List.of(requests.get(from))
                : List.copyOf(requests.subList(from, to));
    }

    /** Such a READ starts when its WAIT is over, so that a consumer needs one round trip. */
    private static boolean readsWhatIsAwaited(Request before, Request request) {
        return !(before instanceof Command.Put)
                && unpinned(before) instanceof Command.Wait wait
                && unpinned(request) instanceof Command.Read read
                && wait.topic().equals(read.topic())
                && wait.segment() == read.segment()
                && wait.offset() == read.offset();
    }

    private static Request unpinned(Request request) {
        return request instanceof Command command ? command.unpinned() : request;
    }

    /** Divides a batch that has not started after that many requests; the rest holds its memory. */
    List<RequestBatch> splitAfter(int count) {
        RequestBatch rest = replacedBy(List.copyOf(requests.subList(count, size())));
        return List.of(new RequestBatch(group, requests.subList(0, count)), rest);
    }

    /** Passes the memory of a batch that has not started to one with other requests. */
    RequestBatch replacedBy(List<Request> others) {
        var next = new RequestBatch(group, others);
        next.reservation = reservation;
        next.heldBytes = heldBytes;
        next.home = home;
        return next;
    }

    /** Charges its memory to another budget until {@link #unpark}, and returns its size. */
    long parkIn(MemoryBudget budget) {
        if (reservation != null && home == null) {
            home = reservation.budget();
            reservation.chargeTo(budget);
        }
        return heldBytes;
    }

    void unpark() {
        if (reservation != null && home != null) {
            reservation.chargeTo(home);
            home = null;
        }
    }

    /** The memory that the batch needs until it is answered, if it has that many bytes. */
    long memoryFor(long wireBytes) {
        return memoryFor(wireBytes, size() + entries);
    }

    static long memoryFor(long wireBytes, int objects) {
        return NodeMemory.COPIES * wireBytes + (long) NodeMemory.OBJECT_BYTES * objects;
    }

    /** Takes over a reservation, until {@link #release}. */
    void hold(Reservation reserved) {
        reservation = reserved;
        heldBytes = reserved.bytes();
    }

    /**
     * Keeps its memory beyond the end of its connection. Its entries may have been charged to a
     * later batch of the same read, which is dropped now.
     */
    void moveMemoryTo(MemoryOwner owner) {
        if (reservation != null) {
            reservation.resize(Math.max(heldBytes, memoryFor(bytes)));
            reservation.moveTo(owner);
        }
    }

    long heldBytes() {
        return heldBytes;
    }

    boolean holds(MemoryBudget other) {
        return reservation != null && reservation.budget() == other;
    }

    /** Releases its memory, if it still holds any, and returns how much that was. */
    long release() {
        long released = heldBytes;
        heldBytes = 0;
        if (reservation != null) {
            reservation.close();
            reservation = null;
        }
        return released;
    }

    /** Whether a request that may wait for entries is the next to be answered. */
    boolean isAtLongPoll() {
        return written < size() && isLongPoll(requests.get(written));
    }

    boolean hasOnlyLongPolls() {
        return isAtLongPoll()
                && (size() == 1 || requests.stream().allMatch(RequestBatch::isLongPoll));
    }

    private static boolean isLongPoll(Request request) {
        return request instanceof Command command && command.waitMillis() > 0;
    }

    /** Whether batches of that group may run together. */
    static boolean isPipelined(Verb.Group group) {
        return group == Verb.Group.APPEND
                || group == Verb.Group.REPLICATE
                || group == Verb.Group.WORK;
    }

    /** Whether all requests read a key. None of them can depend on an earlier read. */
    boolean hasOnlyLoads() {
        return group == Verb.Group.READ_ONLY
                && requests.stream()
                        .allMatch(
                                one ->
                                        one instanceof Command command
                                                && KeyPage.isReplyTo(command));
    }

    /** Whether no reply holds entries. */
    boolean hasShortReplies() {
        return switch (group) {
            case APPEND, REPLICATE, CREATE, CHANGE -> true;
            case READ_ONLY -> size() == 1 && unpinned(requests.get(0)) instanceof Command.Wait;
            case SHARED_CURSOR, WORK -> false;
        };
    }

    private static int sizeMax(Verb.Group group) {
        return switch (group) {
            case APPEND, REPLICATE -> APPENDS_MAX;
            case SHARED_CURSOR, READ_ONLY, WORK -> READS_MAX;
            case CREATE -> CREATIONS_MAX;
            case CHANGE -> 1;
        };
    }

    private static Verb.Group groupOf(Request request) {
        // Each request is classified, and a check of its class is cheaper than one of an interface.
        if (request instanceof Command.Put) {
            return Verb.Group.APPEND;
        }
        return request instanceof Command command ? command.verb().group() : Verb.Group.READ_ONLY;
    }

    /** Has each reply checked when it is written, which may be long after it was produced. */
    void checkWith(DeliveryRights current) {
        rights = current;
    }

    /** Whether a request that has started may still get data. Any thread may call. */
    boolean allows(Command command) {
        return rights == null || rights.allows(command);
    }

    void settle(int index, Reply reply) {
        if (replies[index] != null) {
            throw new IllegalStateException("request " + index + " was answered twice");
        }
        replies[index] = reply;
        settled++;
    }

    /** Whether each request without a reply matches. It is for a batch that is never written. */
    boolean awaitsOnly(Predicate<Request> matches) {
        return IntStream.range(0, size())
                .allMatch(index -> replies[index] != null || matches.test(requests.get(index)));
    }

    boolean isSettled() {
        return settled == replies.length;
    }

    /** Whether the next reply can be written. */
    boolean hasReady() {
        return written < replies.length && replies[written] != null;
    }

    /** An upper bound for the number of replies that can be written now. */
    int readyCount() {
        return settled - written;
    }

    /** The memory of the replies that can be written now. */
    long readyReplyBytes() {
        long sum = 0;
        for (int i = written; group != Verb.Group.APPEND && i < size() && replies[i] != null; i++) {
            sum += ReplyMemory.bytesOf(replies[i]);
        }
        return sum;
    }

    boolean isWritten() {
        return written == replies.length;
    }

    int size() {
        return replies.length;
    }

    /**
     * Appends the frames of all replies that are ready in order; true if the last one closes the
     * connection.
     */
    boolean writeReady(Buffer out) {
        while (hasReady()) {
            int index = written++;
            Reply reply = replies[index];
            replies[index] = null;
            Request request = requests.get(index);
            Fields.of(request)
                    .writeReply(out, rights == null ? reply : rights.checked(request, reply));
            if (reply instanceof Reply.Err
                    && request instanceof Refusal refusal
                    && refusal.closesConnection()) {
                return true;
            }
        }
        return false;
    }
}
