package io.walrus.metadata;

import io.walrus.metadata.internal.InternalCommands;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The latest state, and the topics in which it may differ from the previously reported state. Most
 * changes affect one topic, so a listener rarely has to examine them all.
 *
 * @param view the current state
 * @param topics the names of the only topics that may have been changed, created or deleted; empty
 *     if any topic or node may have changed
 */
public record ViewChange(ClusterMetadata view, Optional<Set<String>> topics) {

    public ViewChange {
        Objects.requireNonNull(view, "view");
        // Sorted, so that listeners see the topics in the same order in every run.
        topics = topics.map(names -> Collections.unmodifiableSet(new TreeSet<>(names)));
    }

    /** Returns a change that may affect any topic or node. */
    public static ViewChange whole(ClusterMetadata view) {
        return new ViewChange(view, Optional.empty());
    }

    /** Returns the change that a command made when it turned one state into the next. */
    public static ViewChange of(
            ClusterMetadata before, MetadataCommand command, ClusterMetadata next) {
        if (next.nodes() != before.nodes()
                || next.draining() != before.draining()
                || next.traits() != before.traits()
                || next.listeners() != before.listeners()
                || next.featureLevel() != before.featureLevel()
                || next.tiering().isPresent() != before.tiering().isPresent()
                || command instanceof TieringCommand.ChangeOwner
                || command instanceof MetadataCommand.SetReplicas
                || command instanceof RestoreCommand.AbortRestore
                || command instanceof OperationsCommand.BeginRestore
                || command instanceof OperationsCommand.FinishRestore) {
            return whole(next);
        }
        Set<String> names = new TreeSet<>();
        if (command instanceof OpenSegmentsCommand many) {
            many.partitions().forEach(names::add);
        } else if (next.topics() != before.topics()) {
            String about = command.about().orElseThrow();
            names.add(about);
            if (command instanceof DelegationCommand delegation) {
                names.add(delegation.term().topic());
            }
            if (isAboutAllPartitions(command)) {
                String topic = TopicName.topicOf(about);
                before.partitionsOf(topic).forEach(partition -> names.add(partition.name()));
                next.partitionsOf(topic).forEach(partition -> names.add(partition.name()));
            }
        }
        return new ViewChange(next, Optional.of(names));
    }

    private static boolean isAboutAllPartitions(MetadataCommand command) {
        if (command instanceof WithinShare charged) {
            return isAboutAllPartitions(charged.change());
        }
        return command instanceof MetadataCommand.DeleteTopic
                || command instanceof MetadataCommand.SetReads
                || command instanceof MetadataCommand.SetRetention
                || command instanceof PartitionCommand.CreatePartitionedTopic
                || command instanceof PartitionCommand.AddPartitions
                || command instanceof PartitionCommand.ChangeSettings
                || command instanceof InternalCommands.DropKeyIndex;
    }
}
