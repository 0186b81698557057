package io.walrus.node.task;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ViewChange;
import io.walrus.node.task.MaintainedPart.Period;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * The work of a node that no request triggers: it follows the metadata, retries what waits or has
 * failed, and slowly sweeps the topics. Each {@link MaintainedPart} is added once, before the
 * start.
 *
 * <p>The tickers run on the scheduler's thread, and {@link #onChange} runs beside them on a thread
 * of the metadata.
 */
public final class Maintenance {

    private record Periodic(Period period, Ticker ticker) {}

    public static final long SLOW_TICK_MILLIS = 500;

    /** How many topics one round of the monitor checks although they have not changed. */
    private static final int SWEPT_TOPICS_MAX = 256;

    private final MetadataService metadata;
    private final List<MaintainedPart> parts = new ArrayList<>();
    private final List<Runnable> monitors = new ArrayList<>();
    private final List<Periodic> tickers = new ArrayList<>();
    private volatile boolean isStarted;

    /** Makes the parts see one change at a time, and guards the next two fields. */
    private final Lock changing = new ReentrantLock();

    private ClusterMetadata reportedView = ClusterMetadata.EMPTY;

    /** The name at which the next sweep begins. */
    private String sweptUpTo = "";

    public Maintenance(MetadataService metadata) {
        this.metadata = metadata;
        monitors.add(this::sweep);
        tickers.add(new Periodic(Period.MONITOR, new Ticker(this::runMonitors)));
    }

    /** Adds a part, which starts, sees each change and stops after those added earlier. */
    public void add(MaintainedPart part) {
        parts.add(part);
        monitors.add(part::monitor);
        part.addTickers((period, ticker) -> tickers.add(new Periodic(period, ticker)));
    }

    /** Adds a check that runs at each monitor interval. */
    public void addMonitor(Runnable check) {
        monitors.add(check);
    }

    /** Starts to follow the metadata; call it when store and metadata are open. */
    public void start() {
        parts.forEach(MaintainedPart::onStart);
        isStarted = true;
        onChange(ViewChange.whole(metadata.view()));
    }

    /**
     * Reacts to a change of the metadata. Only the topics that it names are checked, since there
     * may be many.
     */
    public void onChange(ViewChange change) {
        if (!isStarted) {
            return;
        }
        changing.lock();
        try {
            reportedView = change.view();
            parts.forEach(part -> part.onChange(change));
        } finally {
            changing.unlock();
        }
    }

    /** Starts the timers, each of which runs only while its part has pending work. */
    public void startTimers(Scheduler scheduler, long fastMillis, long monitorMillis) {
        each(Period.FAST, ticker -> ticker.start(scheduler, fastMillis));
        each(Period.SLOW, ticker -> ticker.start(scheduler, SLOW_TICK_MILLIS));
        each(Period.MONITOR, ticker -> ticker.start(scheduler, monitorMillis));
    }

    /** Retries waiting and failed work now, and refuses requests whose time is up. */
    public void tick() {
        each(Period.FAST, Ticker::tick);
        each(Period.SLOW, Ticker::tick);
    }

    /** Runs the slow checks now, for all topics. */
    public void monitor() {
        onChange(ViewChange.whole(metadata.view()));
        each(Period.MONITOR, Ticker::tick);
    }

    /** Stops all timers, and then the parts. */
    public void stop() {
        tickers.forEach(periodic -> periodic.ticker().stop());
        parts.forEach(MaintainedPart::stop);
    }

    private boolean runMonitors() {
        if (isStarted) {
            runAll(monitors.iterator());
        }
        return true;
    }

    /** A check that throws must not keep the later ones, such as repair, from running. */
    private static void runAll(Iterator<Runnable> checks) {
        if (checks.hasNext()) {
            try {
                checks.next().run();
            } finally {
                runAll(checks);
            }
        }
    }

    /**
     * Reports the next few topics as changed, so that work whose trigger was lost is not stuck
     * forever. It uses the last reported view, because the parts compare each view with the one
     * before, and would miss the other changes of a newer one.
     */
    private void sweep() {
        if (!changing.tryLock()) {
            return;
        }
        try {
            var names = new TreeSet<String>();
            Iterator<String> next = reportedView.topics().tailMap(sweptUpTo).keySet().iterator();
            while (next.hasNext() && names.size() < SWEPT_TOPICS_MAX) {
                names.add(next.next());
            }
            sweptUpTo = next.hasNext() ? next.next() : "";
            var topics = new ViewChange(reportedView, Optional.of(names));
            parts.forEach(part -> part.onSweep(topics));
        } finally {
            changing.unlock();
        }
    }

    private void each(Period period, Consumer<Ticker> action) {
        tickers.stream()
                .filter(one -> one.period() == period)
                .map(Periodic::ticker)
                .forEach(action);
    }
}
