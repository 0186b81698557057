package io.walrus.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The boot numbers that a data directory has used, which distinguish it from an old copy.
 *
 * <p>Boot numbers grow by a random step. A restored copy therefore chooses different numbers from
 * the original, and its history lacks the boots that the original had after the copy was made.
 *
 * <p>A store's first boot has the number 1, and at each later start its upper and lower 32 bits
 * grow by random steps, so two copies choose the same number about once in a billion starts. At
 * most 100 boots are listed.
 *
 * @param floor every boot up to this one counts as part of the history; 0 for a new store
 * @param recent the later boots, in ascending order
 */
public record BootHistory(long floor, List<Long> recent) {

    /** The history of a store that has never been started. */
    public static final BootHistory NONE = upTo(0);

    /** The whole history must fit into the handshake between two members. */
    static final int RECENT_MAX = 100;

    private static final int KEPT_WHEN_REGISTERED = 10;

    /** Random steps use half of each range; the rest is for a billion starts with a step of 1. */
    private static final long RANDOM_RANGE = 1L << 30;

    private static final int STEPS_IN_RANGE_BITS = 15;

    public BootHistory {
        recent = List.copyOf(recent);
    }

    /** Returns the history of a directory for which only the latest boot is known. */
    public static BootHistory upTo(long boot) {
        return new BootHistory(boot, List.of());
    }

    /** Returns the latest boot. */
    public long current() {
        return recent.isEmpty() ? floor : recent.get(recent.size() - 1);
    }

    /** Returns the history after one more start. It must be durable before the boot is used. */
    public BootHistory booted(RandomGenerator random) {
        List<Long> boots = new ArrayList<>(recent);
        boots.add(bootAfter(current(), random));
        if (boots.size() > RECENT_MAX) {
            // A member that went down saw one of the first, and one that is up sees the last.
            boots.remove(RECENT_MAX / 2);
        }
        return new BootHistory(floor, boots);
    }

    /**
     * Returns the history after the cluster has registered the current boot. The last few boots
     * stay listed, because members that are out of date may register an old copy.
     */
    public BootHistory registered() {
        int dropped = recent.size() - KEPT_WHEN_REGISTERED;
        return dropped <= 0
                ? this
                : new BootHistory(recent.get(dropped - 1), recent.subList(dropped, recent.size()));
    }

    /** Returns whether the given boot is part of this history. */
    public boolean includes(long boot) {
        return boot <= floor || recent.contains(boot);
    }

    /**
     * Returns whether a directory with this history and the given store id continues the run that
     * the cluster has registered. A directory that has the registered store id but does not
     * continue that run is an old copy.
     */
    public boolean descendsFrom(NodeMetadata registered, String storeId) {
        return registered.storeId().equals(storeId) && includes(registered.boot());
    }

    /**
     * Both halves of the number grow on their own, by up to 15 random bits each. The lower half
     * must stay a positive int, because every release numbers its proposals from {@code boot <<
     * 32}. The first boot is 1, since the store id is random already.
     */
    private static long bootAfter(long boot, RandomGenerator random) {
        if (boot == 0) {
            return 1;
        }
        long upper = boot >>> 32;
        long lower = boot & 0xFFFF_FFFFL;
        return ((upper + step(upper, random)) << 32) + lower + 1 + step(lower, random);
    }

    /** Steps shrink with the room that is left, so that a restart loop cannot use it up. */
    private static long step(long half, RandomGenerator random) {
        return random.nextLong(Math.max(1, (RANDOM_RANGE - half) >> STEPS_IN_RANGE_BITS));
    }
}
