package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.SetReplicas;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Keeps what coordinators store as well replicated as the topics that depend on it.
 *
 * <ul>
 *   <li>Any topic may depend on transactions, Kafka's offsets and delegated cursors. Their
 *       <i>shared</i> topics follow the highest number of replicas in the cluster.
 *   <li>A dead letter may become the only copy of an entry, so its topic is raised to the number of
 *       its source. It is never lowered, because it may have other sources.
 *   <li>A group's state {@linkplain ClusterMetadata#inheritedReplicas inherits} its number in the
 *       metadata, and needs nothing here.
 * </ul>
 *
 * <p>The numbers are set with an ordinary command, so this needs no upgrade. Any thread may call;
 * nothing blocks.
 */
public final class StateReplicas {
    /** Cursors are delegated by the metadata, which has up to this many voters. */
    public static final int CURSORS_MIN = 5;

    private static final System.Logger LOG = System.getLogger(StateReplicas.class.getName());
    private static final long TICK_MILLIS = 100;
    private static final List<String> SHARED =
            List.of(TopicKind.TRANSACTIONS_TOPIC, OffsetsTopic.NAME, TopicKind.CURSORS_TOPIC);

    private final MetadataService metadata;
    private final Predicate<TopicMetadata> isLedHere;
    private final Ticker ticker;

    /** The topics whose number may be wrong, each with the rule that corrects it. */
    private final Map<String, Rule> due = new ConcurrentSkipListMap<>();

    private final AtomicBoolean isProposing = new AtomicBoolean();

    private interface Rule {
        Optional<SetReplicas> correctionIn(ClusterMetadata view);
    }

    public StateReplicas(
            MetadataService metadata, Predicate<TopicMetadata> isLedHere, Scheduler scheduler) {
        this.metadata = metadata;
        this.isLedHere = isLedHere;
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::tick);
    }

    /**
     * Returns the number for a shared topic, or 0 for the cluster default. This scans all topics.
     */
    public static int ofShared(ClusterMetadata view, String name) {
        int highest = view.replicationFactor();
        for (TopicMetadata topic : view.topics().values()) {
            if (topic.replicas() > highest && !topic.isInternal()) {
                highest = topic.replicas();
            }
        }
        if (name.equals(TopicKind.CURSORS_TOPIC)) {
            return Math.max(CURSORS_MIN, highest);
        }
        return highest == view.replicationFactor() ? 0 : highest;
    }

    /** Returns whether all shared topics have their numbers. */
    static boolean areSet(ClusterMetadata view) {
        return SHARED.stream().allMatch(name -> correctionOfShared(view, name).isEmpty());
    }

    /** Examines only the topics that have changed. A deletion takes effect with the next sweep. */
    public void onChange(ViewChange change) {
        for (String name : SHARED) {
            List<TopicMetadata> partitions = change.view().partitionsOf(name);
            if (partitions.stream().anyMatch(isLedHere) && mayAffect(change, partitions.get(0))) {
                checkLater(name, view -> correctionOfShared(view, name));
            }
        }
    }

    private static boolean mayAffect(ViewChange change, TopicMetadata shared) {
        ClusterMetadata view = change.view();
        if (change.topics().isEmpty()) {
            return true;
        }
        Set<String> names = change.topics().get();
        return names.contains(shared.name())
                || names.stream()
                        .flatMap(name -> view.topic(name).stream())
                        .anyMatch(
                                topic ->
                                        !topic.isInternal()
                                                && numberOf(view, topic) > numberOf(view, shared));
    }

    /**
     * Raises a topic of dead letters in the background, if it has fewer replicas than its source.
     */
    public void checkDeadLetters(String letters, String source) {
        Rule rule = view -> correctionOfDeadLetters(view, letters, source);
        if (rule.correctionIn(metadata.view()).isPresent()) {
            checkLater(letters, rule);
        }
    }

    /** Gives a topic of dead letters that was just created the number of its source. */
    public CompletionStage<?> initDeadLetters(TopicMetadata letters, String source) {
        int replicas = metadata.view().topic(source).map(TopicMetadata::replicas).orElse(0);
        return replicas == 0
                ? CompletableFuture.completedStage(null)
                : metadata.propose(setting(letters, replicas));
    }

    public void stop() {
        ticker.stop();
    }

    private static Optional<SetReplicas> correctionOfShared(ClusterMetadata view, String name) {
        return view.topic(name)
                .flatMap(
                        topic ->
                                Optional.of(setting(topic, ofShared(view, name)))
                                        .filter(set -> set.replicas() != topic.replicas()));
    }

    private static Optional<SetReplicas> correctionOfDeadLetters(
            ClusterMetadata view, String lettersName, String sourceName) {
        TopicMetadata letters = view.topics().get(lettersName);
        TopicMetadata source = view.topics().get(sourceName);
        return letters != null && source != null && numberOf(view, letters) < numberOf(view, source)
                ? Optional.of(setting(letters, source.replicas()))
                : Optional.empty();
    }

    private void checkLater(String topic, Rule rule) {
        due.put(topic, rule);
        ticker.request();
    }

    /**
     * Corrects one topic at a time, because each correction makes every node examine all topics.
     */
    private boolean tick() {
        while (!isProposing.get() && !due.isEmpty()) {
            Map.Entry<String, Rule> next = due.entrySet().iterator().next();
            if (next.getValue().correctionIn(metadata.view()).isPresent()) {
                correct(next.getValue());
                return true;
            }
            due.remove(next.getKey(), next.getValue());
        }
        return !due.isEmpty();
    }

    /** Catches up first, since an old view could lower a number that has just been raised. */
    private void correct(Rule rule) {
        isProposing.set(true);
        var _ =
                metadata.catchUp()
                        .thenApply(
                                isCurrent ->
                                        rule.correctionIn(metadata.view()).filter(set -> isCurrent))
                        .thenCompose(
                                set ->
                                        set.map(this::propose)
                                                .orElse(CompletableFuture.completedStage(null)))
                        .whenComplete((done, failure) -> isProposing.set(false));
    }

    private CompletionStage<Void> propose(SetReplicas set) {
        return metadata.propose(set)
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()) {
                                LOG.log(
                                        System.Logger.Level.INFO,
                                        "Set the replicas of {0} to {1}, to match the topics that depend on it",
                                        set.topic(),
                                        set.replicas() == 0
                                                ? "the cluster default"
                                                : set.replicas());
                            }
                        });
    }

    /** Not limited to the number of nodes, since more may join. */
    private static int numberOf(ClusterMetadata view, TopicMetadata topic) {
        return topic.replicas() > 0 ? topic.replicas() : view.replicationFactor();
    }

    private static SetReplicas setting(TopicMetadata topic, int replicas) {
        return new SetReplicas(topic.name(), topic.id(), replicas);
    }
}
