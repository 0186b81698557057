package io.walrus.node.storage.engine;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** Why a node cannot write. */
public enum WriteFault {
    /** A write or sync has failed. After a failed sync, only a restart ends this. */
    LOG_FAILED("its log has failed"),

    /** Appends are refused for lack of space, or are about to be. */
    DISK_FULL("its disk is full"),

    /** The disk has completed nothing for several seconds, although the log is waiting for it. */
    DISK_HANGS("its disk does not respond");

    private final String reason;

    WriteFault(String reason) {
        this.reason = reason;
    }

    /** Returns the fault with that {@link #label}; empty if this release does not know it. */
    public static Optional<WriteFault> labelled(String label) {
        return Arrays.stream(values()).filter(fault -> fault.label().equals(label)).findFirst();
    }

    /** The name in JSON, such as {@code disk_full}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Completes the sentence "The node cannot write, because ...". */
    public String reason() {
        return reason;
    }

    /** Whether the log cannot even seal a segment or store a cursor, as it can on a full disk. */
    public boolean stopsLog() {
        return this != DISK_FULL;
    }
}
