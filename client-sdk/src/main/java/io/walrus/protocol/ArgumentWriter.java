package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
import java.util.List;

/** Appends the arguments of a request, each behind one space. */
final class ArgumentWriter {

    private final Buffer out;

    ArgumentWriter(Buffer out) {
        this.out = out;
    }

    ArgumentWriter word(String word) {
        out.appendByte((byte) ' ').appendString(word);
        return this;
    }

    ArgumentWriter number(long number) {
        return word(Long.toString(number));
    }

    void payload(Buffer payload) {
        out.appendByte((byte) ' ').appendBuffer(payload);
    }

    void receipts(List<Receipt> receipts) {
        entries(receipts.stream().map(Receipt::write).toList());
    }

    void entries(List<Buffer> entries) {
        number(entries.size());
        EncodedEntries.append(out.appendByte((byte) ' '), entries);
    }
}
