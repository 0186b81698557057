package io.walrus.node.adapter.kafka;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ResponseHeader;

/** Turns a reply into the buffers of its frame. Records are referred to instead of copied. */
final class ReplyEncoder extends ByteBufferAccessor {

    private final List<ByteBuffer> buffers = new ArrayList<>();
    private int sliceStart;

    private ReplyEncoder(int copiedBytes) {
        super(ByteBuffer.allocate(copiedBytes));
    }

    static List<ByteBuffer> encode(RequestContext request, ApiMessage reply) {
        var cache = new ObjectSerializationCache();
        var size = new MessageSizeAccumulator();
        reply.addSize(size, cache, request.apiVersion());
        ReplyEncoder out = begin(request, size.totalSize(), size.sizeExcludingZeroCopy());
        reply.write(out, cache, request.apiVersion());
        return out.finish();
    }

    static long lengthOf(List<ByteBuffer> buffers) {
        long length = 0;
        for (ByteBuffer buffer : buffers) {
            length += buffer.remaining();
        }
        return length;
    }

    private static ReplyEncoder begin(RequestContext request, int bodyBytes, int copiedBytes) {
        ResponseHeader header = request.header.toResponseHeader();
        var cache = new ObjectSerializationCache();
        int headerBytes = header.data().size(cache, header.headerVersion());
        var out = new ReplyEncoder(Integer.BYTES + headerBytes + copiedBytes);
        out.writeInt(Math.addExact(headerBytes, bodyBytes));
        header.data().write(out, cache, header.headerVersion());
        return out;
    }

    @Override
    public void writeByteBuffer(ByteBuffer bytes) {
        if (bytes.hasRemaining()) {
            endSlice();
            buffers.add(bytes.duplicate());
        }
    }

    private List<ByteBuffer> finish() {
        endSlice();
        return buffers;
    }

    private void endSlice() {
        int end = buffer().position();
        if (end > sliceStart) {
            buffers.add(buffer().slice(sliceStart, end - sliceStart));
            sliceStart = end;
        }
    }
}
