package io.walrus.wal.proof;

/**
 * What has happened between two runs of the log.
 *
 * @param readsAreDurable whether, under this policy, whatever can be read is durable
 * @param isMarked whether the log has set its mark that acknowledged writes may be lost
 * @param hasDamagedJournal whether a bit of the journal has flipped
 * @param hasTornSectors whether the disk may have written a part of a sector, which the log assumes
 *     that no disk does. That may look like damage, but must not lose anything that was durable.
 */
record Reopening(
        Crash crash,
        boolean readsAreDurable,
        boolean isMarked,
        boolean hasDamagedJournal,
        boolean hasTornSectors) {

    /** Whether the log may have lost what was acknowledged but not yet durable. */
    boolean mayLoseUnsynced() {
        return crash == Crash.POWER && isMarked;
    }
}
