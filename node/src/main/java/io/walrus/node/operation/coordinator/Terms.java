package io.walrus.node.operation.coordinator;

import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.StateMemory;
import io.walrus.node.task.TopicFailure;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The coordinators of one kind on this node: at most one for each internal topic whose open segment
 * the node leads. Any thread may call; nothing blocks.
 */
public final class Terms<C extends Coordinator> {

    /**
     * Determines when a term ends with a rollover.
     *
     * @param segmentBytes the size of a full segment, unless three times its snapshot is more
     * @param termMillisMin how long a term lasts at least, so that a lasting failure creates few
     *     segments
     * @param diskFullMillisMin the same, after a write has failed because the disk is full
     */
    public record Limits(long segmentBytes, long termMillisMin, long diskFullMillisMin) {}

    private static final int READS_MAX = 4;

    final CoordinatorRuntime runtime;
    final Limits limits;
    final StateMemory memory;

    /** Limits the memory that the loads after a failover use together. */
    final ConcurrencyLimit reads = new ConcurrencyLimit(READS_MAX);

    /** By the name of the internal topic. A term is added only under the lock of this object. */
    private final Map<String, Term<C>> terms = new ConcurrentHashMap<>();

    private final Map<String, StateMachine<?, C>> keptLoaded = new ConcurrentHashMap<>();
    private volatile Consumer<C> whenLoaded = coordinator -> {};

    Terms(CoordinatorRuntime runtime, Limits limits, StateMemory memory) {
        this.runtime = runtime;
        this.limits = limits;
        this.memory = memory;
    }

    /**
     * Returns the coordinator of an internal topic, after loading its state if necessary. Fails
     * with {@code NO_LEADER} if another node leads the topic or the state cannot be read yet, and
     * with {@code GONE} if the state is lost.
     *
     * @param machine is used only if a term has to be started
     */
    public CompletionStage<C> coordinator(TopicMetadata topic, StateMachine<?, C> machine) {
        return termOf(StoredTopic.of(topic), machine)
                .map(Term::coordinator)
                .orElseGet(
                        () ->
                                CompletableFuture.failedStage(
                                        StateLog.notCoordinator(machine.owner())));
    }

    /**
     * Loads the topic with this name whenever this node leads it, without waiting for a request.
     * Every change of the metadata wakes its coordinator, so use this for a few topics only.
     */
    public void keepLoaded(String topic, StateMachine<?, C> machine) {
        keptLoaded.put(topic, machine);
    }

    /** Returns the coordinator of an internal topic if it is loaded, and starts no load. */
    public Optional<C> loaded(String topic) {
        return Optional.ofNullable(terms.get(topic)).filter(Term::isCurrent).flatMap(Term::loaded);
    }

    /** Returns all coordinators that are loaded. */
    public Stream<C> loaded() {
        return current().flatMap(term -> term.loaded().stream());
    }

    /** Reports each loaded coordinator, now and later, at least once. */
    public void whenLoaded(Consumer<C> listener) {
        whenLoaded = listener;
        loaded().forEach(listener);
    }

    /** Asks for a {@linkplain Coordinator#tick tick} of the coordinator of an internal topic. */
    public void wake(String topic) {
        Term<C> term = terms.get(topic);
        if (term != null) {
            term.wake();
        }
    }

    /** Asks for a tick of every coordinator. */
    public void wakeAll() {
        terms.values().forEach(Term::wake);
    }

    private Optional<Term<C>> termOf(StoredTopic topic, StateMachine<?, C> machine) {
        Term<C> known = terms.get(topic.name());
        if (known != null && known.segment().topic().equals(topic) && known.isCurrent()) {
            return Optional.of(known);
        }
        Term<C> started;
        // The view is read under the lock. With an older view, a thread could start a second term
        // in a segment, whose snapshot would overwrite newer changes.
        synchronized (this) {
            Optional<StoredSegment> open =
                    topic.knownIn(runtime.metadata.view()).flatMap(runtime::segmentLedHere);
            if (open.isEmpty()) {
                return Optional.empty();
            }
            known = terms.get(topic.name());
            if (known != null && known.segment().equals(open.get())) {
                return Optional.of(known);
            }
            started = new Term<>(this, open.get(), machine);
            terms.put(topic.name(), started);
        }
        if (known != null) {
            known.end();
        }
        return Optional.of(started);
    }

    void onChange(ViewChange change) {
        change.topics().ifPresentOrElse(names -> names.forEach(this::wake), this::wakeAll);
        keptLoaded.forEach(
                (name, machine) ->
                        change.view()
                                .topic(name)
                                .flatMap(topic -> termOf(StoredTopic.of(topic), machine))
                                .ifPresent(Term::wake));
    }

    void onLoaded(C coordinator) {
        whenLoaded.accept(coordinator);
    }

    void onEnded(Term<C> term) {
        terms.remove(term.segment().topic().name(), term);
    }

    Stream<TopicFailure> failedLoads() {
        return current().flatMap(term -> term.lastingFailure().stream());
    }

    private Stream<Term<C>> current() {
        return terms.values().stream().filter(Term::isCurrent);
    }

    void stop() {
        keptLoaded.clear();
        terms.values().forEach(Term::stopTicks);
    }
}
