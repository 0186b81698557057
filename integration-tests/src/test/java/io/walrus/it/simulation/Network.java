package io.walrus.it.simulation;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * The links between machines, each of which can be cut or slowed in one direction. Clients are
 * machine 0. As with TCP, bytes wait while a link is cut, so they may arrive long after their
 * sender has given up.
 */
final class Network {

    static final int CLIENTS = 0;

    /** The longest delay of one transmission on a slow link. */
    static final int DELAY_MILLIS_MAX = 8_000;

    private static final long LATENCY_NANOS = 150_000;
    private static final int RETRANSMIT_MILLIS = 200;

    final Timeline time;
    private final boolean[][] isCut;
    private final int[][] delayMillisMax;

    /** For each machine, the machine that it reaches under a node's name; 0 for the right one. */
    private final int[][] staleNames;

    Network(Timeline time, int nodes) {
        this.time = time;
        this.isCut = new boolean[nodes + 1][nodes + 1];
        this.delayMillisMax = new int[nodes + 1][nodes + 1];
        this.staleNames = new int[nodes + 1][nodes + 1];
    }

    void cut(int from, int to, boolean cut) {
        isCut[from][to] = cut && from != to;
    }

    /** Delays some of the messages on a link by up to that long; 0 ends that. */
    void slow(int from, int to, int millisMax) {
        delayMillisMax[from][to] = from == to ? 0 : millisMax;
    }

    /** Makes the new connections from a machine to a node reach another one; 0 ends that. */
    void misdirect(int from, int meant, int reached) {
        staleNames[from][meant] = reached;
    }

    /** The machine that a new connection to a node reaches. */
    int resolve(int from, int meant) {
        return staleNames[from][meant] == 0 ? meant : staleNames[from][meant];
    }

    void heal() {
        for (int from = 0; from < isCut.length; from++) {
            Arrays.fill(isCut[from], false);
            Arrays.fill(delayMillisMax[from], 0);
            Arrays.fill(staleNames[from], 0);
        }
    }

    boolean connects(int one, int other) {
        return !isCut[one][other] && !isCut[other][one];
    }

    /** Sends a message that may be overtaken, and that is lost if the link is cut. */
    void send(NodeProcess from, NodeProcess to, Runnable arrived) {
        time.at(
                time.nanos() + latencyNanos(from.id, to.id),
                () -> {
                    if (!isCut[from.id][to.id]) {
                        to.run(arrived);
                    }
                });
    }

    private long latencyNanos(int from, int to) {
        int millisMax = delayMillisMax[from][to];
        long extra =
                millisMax > 0 && time.chance(0.2)
                        ? TimeUnit.MILLISECONDS.toNanos(time.between(0, millisMax))
                        : 0;
        return time.jitter(LATENCY_NANOS) + extra;
    }

    /** One direction of a connection. */
    final class Pipe {
        private final int from;
        private final int to;
        private final Deque<Runnable> messages = new ArrayDeque<>();

        Pipe(int from, int to) {
            this.from = from;
            this.to = to;
        }

        void send(Runnable arrived) {
            messages.add(arrived);
            if (messages.size() == 1) {
                transmit();
            }
        }

        private void transmit() {
            int sent = messages.size();
            time.at(time.nanos() + latencyNanos(from, to), () -> deliver(sent));
        }

        private void deliver(int count) {
            if (isCut[from][to]) {
                time.afterMillis(time.between(1, RETRANSMIT_MILLIS), this::transmit);
                return;
            }
            for (int i = 0; i < count; i++) {
                // Removed afterwards, so that what is sent meanwhile starts no second transmission.
                messages.element().run();
                messages.remove();
            }
            if (!messages.isEmpty()) {
                transmit();
            }
        }
    }
}
