package io.walrus.node.adapter.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.ListenerAddresses;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SetKafkaAddress;
import io.walrus.metadata.SetListeners;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Scheduler;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Stores the addresses of a node's listeners in the metadata, and withdraws those of an earlier
 * run. The default listener's client address is part of the node's registration instead.
 */
public final class AddressPublisher {
    private static final long RETRY_MILLIS = 1_000;

    private final MetadataService metadata;
    private final Scheduler scheduler;
    private final BooleanSupplier isStopping;

    public AddressPublisher(
            MetadataService metadata, Scheduler scheduler, BooleanSupplier isStopping) {
        this.metadata = metadata;
        this.scheduler = scheduler;
        this.isStopping = isStopping;
    }

    /** Retries in the background until the metadata is right. It completes after one attempt. */
    public CompletionStage<Void> publish(
            LeaseHolder self, Map<String, ListenerAddresses> advertised) {
        int id = self.nodeId();
        var added = new HashMap<>(advertised);
        Optional<KafkaAddress> kafka = Objects.requireNonNull(added.remove("")).kafka();
        CompletionStage<Void> ofDefault =
                ensure(
                        view -> view.kafkaAddress(id).equals(kafka),
                        new SetKafkaAddress(id, self.storeId(), self.boot(), kafka),
                        new FailureLog(() -> "updating the Kafka address"));
        CompletionStage<Void> ofAdded =
                ensure(
                        view -> view.listenersOf(id).equals(added),
                        new SetListeners(id, self.storeId(), self.boot(), added),
                        new FailureLog(
                                () -> "announcing this node's listeners to the other nodes"));
        return ofDefault.thenCompose(attempted -> ofAdded);
    }

    private CompletionStage<Void> ensure(
            Predicate<ClusterMetadata> isPublished, MetadataCommand command, FailureLog failures) {
        // A command may raise the cluster's feature level, so it is proposed only if needed.
        if (isStopping.getAsBoolean() || isPublished.test(metadata.view())) {
            return CompletableFuture.completedStage(null);
        }
        Runnable retry = () -> ensure(isPublished, command, failures);
        return Upgrades.propose(metadata, command)
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()) {
                                failures.succeeded();
                            } else if (!isStopping.getAsBoolean()) {
                                failures.failed(explain(outcome));
                                scheduler.schedule(RETRY_MILLIS, retry);
                            }
                        });
    }

    private static String explain(Outcome outcome) {
        if (!(outcome instanceof Outcome.Refused refused)) {
            return "the cluster did not answer in time";
        }
        return refused.code() == RefusalCode.NODE_TOO_OLD
                ? "Kafka clients must wait until every node is upgraded (%s)"
                        .formatted(refused.message())
                : refused.message();
    }
}
