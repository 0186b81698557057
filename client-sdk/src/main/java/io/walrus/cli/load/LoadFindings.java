package io.walrus.cli.load;

/**
 * The result of verifying a run. All values are numbers of entries.
 *
 * @param found the entries that were found
 * @param lost the entries that should exist but were not found
 * @param doubled the duplicates
 * @param outOfOrder the entries found after one that their client sent later
 * @param unasked the entries that were stored although the server refused them
 * @param unmarked the entries that were ignored because no benchmark had marked them
 */
public record LoadFindings(
        long found, long lost, long doubled, long outOfOrder, long unasked, long unmarked) {

    /** Returns whether the server kept all its guarantees. */
    public boolean isClean() {
        return lost == 0 && doubled == 0 && outOfOrder == 0 && unasked == 0;
    }
}
