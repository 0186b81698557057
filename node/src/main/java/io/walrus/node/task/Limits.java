package io.walrus.node.task;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/**
 * How close a node is to each {@link Limit}. The part that enforces a limit registers its usage
 * here, and the metrics, the log and the health check all read it from here. Thread-safe.
 */
public final class Limits {

    private static final System.Logger LOG = System.getLogger(Limits.class.getName());

    private static final double NEAR = 0.8;

    private final Map<Limit, DoubleSupplier> usages = new ConcurrentHashMap<>();

    /** Guarded by this. */
    private final Set<Limit> warned = EnumSet.noneOf(Limit.class);

    /**
     * The use of one limit.
     *
     * @param ratio from 0; clients are stopped from 1 on
     */
    public record Usage(Limit limit, double ratio) {
        public boolean isReached() {
            return ratio >= 1;
        }

        /** A sentence for operators. */
        public String warning(int node) {
            return "Node %d has used %d%% of the limit %s."
                    .formatted(node, (long) (100 * ratio), limit.explanation());
        }
    }

    /** Sets the source of a limit's ratio. Any thread may call it, so it must not wait for work. */
    public void watch(Limit limit, DoubleSupplier ratio) {
        usages.put(limit, ratio);
    }

    /** Returns 0 for a limit of a part that this node does not run. */
    public double ratioOf(Limit limit) {
        return usages.getOrDefault(limit, () -> 0).getAsDouble();
    }

    /** Returns the limits that are nearly or completely used. */
    public List<Usage> nearOrReached() {
        return Stream.of(Limit.values())
                .map(limit -> new Usage(limit, ratioOf(limit)))
                .filter(usage -> usage.ratio() >= NEAR)
                .toList();
    }

    /** Logs a warning for each limit that has come near since the previous call. */
    public synchronized void warn(int node) {
        List<Usage> near = nearOrReached();
        warned.retainAll(near.stream().map(Usage::limit).toList());
        for (Usage usage : near) {
            if (warned.add(usage.limit())) {
                LOG.log(System.Logger.Level.WARNING, usage.warning(node));
            }
        }
    }
}
