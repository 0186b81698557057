package io.walrus.bench.servers;

/**
 * How much a server gets at a time; chosen for each to its own advantage.
 *
 * @param inFlight appends in flight on one connection, where there are many
 * @param taken entries that a worker takes and acknowledges at once
 */
record Sizes(int inFlight, int taken) {
    /** With other values where they are not 0. */
    Sizes with(int otherInFlight, int otherTaken) {
        return new Sizes(
                otherInFlight == 0 ? inFlight : otherInFlight,
                otherTaken == 0 ? taken : otherTaken);
    }
}
