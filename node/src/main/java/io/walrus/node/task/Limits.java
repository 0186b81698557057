package io.walrus.node.task;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;

/**
 * How close a node is to each {@link Limit}. The part that enforces a limit registers its usage
 * here, and the metrics, the log and the health check all read it from here. Thread-safe.
 */
public final class Limits {

    private static final System.Logger LOG = System.getLogger(Limits.class.getName());

    private static final double NEAR = 0.8;

    private final List<Consumer<Usages>> sources = new CopyOnWriteArrayList<>();

    /** Guarded by this. */
    private final Set<Limit> warned = EnumSet.noneOf(Limit.class);

    /**
     * The use of one limit.
     *
     * @param ratio from 0; clients are stopped from 1 on
     * @param user the topic, group or transaction that uses it; empty for a limit of the node
     */
    public record Usage(Limit limit, double ratio, String user) {
        public boolean isReached() {
            return ratio >= 1;
        }

        /** A sentence for operators. */
        public String warning(int node) {
            return "Node %d has used %d%% of the limit %s."
                    .formatted(node, (long) (100 * ratio), explanation());
        }

        /** Says what is limited, where, and what an operator can do. */
        public String explanation() {
            return limit.explanation(user.isEmpty() ? "" : " in " + user);
        }
    }

    /** The highest use of each limit in one measurement. */
    public static final class Usages {
        private final Map<Limit, Usage> highest = new EnumMap<>(Limit.class);

        /** Adds the use of a limit of the node. */
        public void add(Limit limit, double ratio) {
            add(limit, ratio, "");
        }

        /** Adds one of the users to which a limit applies separately. */
        public void add(Limit limit, double ratio, Object user) {
            if (ratio > ratioOf(limit)) {
                highest.put(limit, new Usage(limit, ratio, user.toString()));
            }
        }

        /** Returns 0 for a limit of a part that this node does not run. */
        public double ratioOf(Limit limit) {
            Usage usage = highest.get(limit);
            return usage == null ? 0 : usage.ratio();
        }

        /** Returns what one source reports now. */
        public static Usages of(Consumer<Usages> source) {
            var usages = new Usages();
            source.accept(usages);
            return usages;
        }
    }

    /** Adds a source of a limit's ratio. Any thread may call it, so it must not wait for work. */
    public void watch(Limit limit, DoubleSupplier ratio) {
        watch(usages -> usages.add(limit, ratio.getAsDouble()));
    }

    /** Like the method above, for a source that finds the use of several limits in one pass. */
    public void watch(Consumer<Usages> source) {
        sources.add(source);
    }

    /** Asks each source once. */
    public Usages measure() {
        return Usages.of(usages -> sources.forEach(source -> source.accept(usages)));
    }

    /** Returns the limits that are nearly or completely used. */
    public List<Usage> nearOrReached() {
        return measure().highest.values().stream().filter(usage -> usage.ratio() >= NEAR).toList();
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
