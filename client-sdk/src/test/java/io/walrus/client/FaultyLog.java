package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedServer.Conversation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * A topic that keeps the rules of numbered appends, behind everything that can go wrong on the way:
 * requests and replies get lost, nodes have no leader for a moment or are behind the others, and
 * segments end. What goes wrong is drawn from a seed, and ends after so many faults.
 */
final class FaultyLog {

    private static final Reply NO_LEADER = new Reply.Err(ErrorCode.NO_LEADER, "not now");

    /** One segment; a producer's next number and where its entries are. */
    private static final class Segment {
        private final List<String> entries = new ArrayList<>();
        private final Map<Long, Long> next = new HashMap<>();
        private final Map<List<Long>, Long> offsets = new HashMap<>();
    }

    private final Random random;
    private final int entriesMax;
    private final List<Segment> segments = new ArrayList<>(List.of(new Segment()));
    private int faultsLeft;

    /** Of the connection that was hung up last, so much is still read. */
    private int readsLeft;

    private int hungUp;

    FaultyLog(long seed, int entriesMax, int faults) {
        this.random = new Random(seed);
        this.entriesMax = entriesMax;
        this.faultsLeft = faults;
    }

    synchronized List<String> entries() {
        return segments.stream().flatMap(segment -> segment.entries.stream()).toList();
    }

    synchronized String at(Place place) {
        return segments.get(place.segment() - 1).entries.get((int) place.offset());
    }

    synchronized void play(Conversation conversation, Request request) {
        if (conversation.number() <= hungUp) {
            if (readsLeft-- > 0) {
                answer(request);
            }
            return;
        }
        if (happens(40)) {
            hungUp = conversation.number();
            readsLeft = random.nextInt(60);
            conversation.close();
        } else {
            conversation.reply(answer(request));
        }
    }

    private boolean happens(int oneIn) {
        boolean isFault = faultsLeft > 0 && random.nextInt(oneIn) == 0;
        faultsLeft -= isFault ? 1 : 0;
        return isFault;
    }

    private Reply answer(Request request) {
        if (request instanceof Command command
                && command.unpinned() instanceof Command.AppendNumbered append) {
            return append(append);
        }
        if (request instanceof PinnedCommand pinned
                && pinned.request() instanceof Command.Find find) {
            return find(find);
        }
        return new Reply.Json("{\"topic_id\":1,\"current_segment\":" + segments.size() + "}");
    }

    private Reply append(Command.AppendNumbered append) {
        if (append.segment() != segments.size() || happens(30)) {
            return NO_LEADER;
        }
        Segment open = segments.get(append.segment() - 1);
        if (open.entries.size() == entriesMax) {
            segments.add(new Segment());
            return NO_LEADER;
        }
        Long known = open.offsets.get(List.of(append.producer(), append.sequence()));
        if (known != null) {
            return new Reply.Place(append.segment(), known);
        }
        if (open.next.getOrDefault(append.producer(), append.sequence()) != append.sequence()) {
            return NO_LEADER;
        }
        long offset = open.entries.size();
        open.next.put(append.producer(), append.sequence() + 1);
        open.offsets.put(List.of(append.producer(), append.sequence()), offset);
        Buffer entry = append.entries().get(0);
        open.entries.add(entry.toString());
        return new Reply.Place(append.segment(), offset);
    }

    private Reply find(Command.Find find) {
        if (find.segment() == segments.size() || happens(40)) {
            return NO_LEADER;
        }
        Long known =
                segments.get(find.segment() - 1)
                        .offsets
                        .get(List.of(find.producer(), find.sequence()));
        return known == null ? Reply.empty() : new Reply.Place(find.segment(), known);
    }
}
