package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupCoordinator;
import io.walrus.node.operation.group.GroupSettings;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Decodes a request for a group's coordinator on this node, and encodes the result. */
public final class GroupRequests {

    private GroupRequests() {}

    /** Answers a request that changes a group, other than REDRIVE. */
    public static CompletionStage<Reply> answer(
            Groups groups,
            TopicMetadata own,
            TopicMetadata topic,
            GroupCommand command,
            BooleanSupplier isConnected) {
        return groups.onCoordinator(own, topic, group -> answer(group, command, isConnected));
    }

    /** Returns the receipts with which to give back taken entries that no worker has seen. */
    public static List<Receipt> unhandled(List<Buffer> taken) {
        return taken.stream()
                .map(entry -> Receipt.of(entry).because(GroupCommand.GiveBack.UNHANDLED))
                .toList();
    }

    private static CompletionStage<Reply> answer(
            GroupCoordinator group, GroupCommand command, BooleanSupplier isConnected) {
        if (command instanceof GroupCommand.Take take) {
            return taken(group.take(optionsOf(take, false), isConnected));
        }
        if (command instanceof GroupCommand.TakeRecords records) {
            return taken(group.take(optionsOf(records.take(), true), isConnected));
        }
        if (command instanceof GroupCommand.TakeBatches batches) {
            return taken(group.take(optionsOf(batches), isConnected));
        }
        if (command instanceof GroupCommand.GiveBack back) {
            return group.giveBack(back.receipts(), back.delayMillis())
                    .thenApply(PeerCalls.LATE::encode);
        }
        if (command instanceof GroupCommand.Excuse excuse) {
            return group.excuse(excuse.receipts(), excuse.delayMillis())
                    .thenApply(PeerCalls.LATE::encode);
        }
        if (command instanceof GroupCommand.Reject reject) {
            return group.reject(reject.receipts()).thenApply(PeerCalls.LATE::encode);
        }
        if (command instanceof GroupCommand.Extend extend) {
            return group.extend(extend.receipts(), extend.holdMillis())
                    .thenApply(PeerCalls.LATE::encode);
        }
        return change(group, command).thenApply(stored -> Reply.ok());
    }

    private static CompletionStage<?> change(GroupCoordinator group, GroupCommand command) {
        if (command instanceof GroupCommand.Acknowledge ack) {
            return group.acknowledge(ack.receipts());
        }
        if (command instanceof GroupCommand.AcknowledgeInTransaction ack) {
            return group.reserve(ack.producer(), ack.receipts());
        }
        if (command instanceof GroupCommand.OfSettings set) {
            GroupCommand.Set asked = set.settings();
            return group.set(
                    new GroupSettings(asked.maxDeliveries(), asked.deadLetters()),
                    asked.segment(),
                    asked.offset(),
                    set instanceof GroupCommand.SetByKey);
        }
        if (command instanceof GroupCommand.Move move) {
            return group.move(move.segment(), move.offset());
        }
        throw new IllegalArgumentException(command.verb() + " has a method of its own");
    }

    private static TakeOptions optionsOf(GroupCommand.Take take, boolean asRecords) {
        return new TakeOptions(take.maxEntries(), take.maxBytes(), take.holdMillis(), asRecords);
    }

    private static TakeOptions optionsOf(GroupCommand.TakeBatches batches) {
        GroupCommand.Take take = batches.take();
        return new TakeOptions(
                take.maxEntries(),
                take.maxBytes(),
                take.holdMillis(),
                true,
                batches.codecs(),
                batches.enoughEntries());
    }

    private static CompletionStage<Reply> taken(CompletionStage<List<Buffer>> entries) {
        return entries.thenApply(PeerCalls.TAKEN::encode);
    }
}
