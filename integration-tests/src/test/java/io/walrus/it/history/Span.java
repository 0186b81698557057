package io.walrus.it.history;

import java.util.ArrayList;
import java.util.List;

/** The part of a history between two stamps. */
record Span(long from, long to) {

    static final Span ALWAYS = new Span(Long.MIN_VALUE, Call.NEVER);

    boolean contains(Call call) {
        return from < call.startStamp() && call.endStamp() <= to;
    }

    boolean overlaps(Call call) {
        return from < call.endStamp() && call.startStamp() < to;
    }

    /** Returns what remains of this span, in order, after the holes are cut out. */
    List<Span> without(List<Span> holes) {
        List<Span> rest = List.of(this);
        for (Span hole : holes) {
            List<Span> pieces = new ArrayList<>();
            for (Span span : rest) {
                pieces.add(new Span(span.from, Math.min(span.to, hole.from)));
                pieces.add(new Span(Math.max(span.from, hole.to), span.to));
            }
            pieces.removeIf(piece -> piece.from >= piece.to);
            rest = pieces;
        }
        return rest;
    }
}
