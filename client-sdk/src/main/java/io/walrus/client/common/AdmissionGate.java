package io.walrus.client.common;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Says whether one more request may wait: bounds their number and their bytes. Any thread. */
public final class AdmissionGate {

    public static final String WHY_CLOSED = "the client is closed";

    private final int requestsMax;
    private final long bytesMax;
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    public AdmissionGate(int requestsMax, long bytesMax) {
        this.requestsMax = requestsMax;
        this.bytesMax = bytesMax;
    }

    /** Admits a request of that size, or returns false; a single one passes whatever its size. */
    public boolean tryEnter(long requestBytes) {
        int before = requests.getAndIncrement();
        long bytesBefore = bytes.getAndAdd(requestBytes);
        if (before < requestsMax && (before == 0 || bytesBefore + requestBytes <= bytesMax)) {
            return true;
        }
        leave(requestBytes);
        return false;
    }

    /** Explains why a request was not admitted. */
    public String whyFull() {
        return this + " are already pending; wait for some to complete before sending more";
    }

    public static String whyTooLarge(long bytes, int frameBytesMax) {
        return "a request must be at most %s bytes (frameBytesMax), got %s; send smaller entries"
                .formatted(frameBytesMax, bytes);
    }

    /** Admits a request of no size that must not be refused. */
    public void enterBeyondLimit() {
        requests.incrementAndGet();
    }

    public void leave(long requestBytes) {
        bytes.addAndGet(-requestBytes);
        requests.decrementAndGet();
    }

    public boolean isEmpty() {
        return requests.get() == 0;
    }

    @Override
    public String toString() {
        return requests.get() + " requests (" + bytes.get() + " bytes)";
    }
}
