package io.walrus.node.adapter.tcp;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.TakenPart;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Rights;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.GroupCommand.GiveBack;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Routing;
import java.util.List;
import java.util.Optional;

/**
 * Checks the rights of a batch's reads again if the rules or the login have changed since it
 * started.
 *
 * <p>A read that has lost its right counts as abandoned, like one whose connection is closed, so it
 * stops waiting and takes no entry. Its reply is replaced just before it is written. Any thread may
 * call.
 */
final class DeliveryRights {

    private final AccessGate gate;
    private final Rights rightsAtStart;
    private final NativeVerbs verbs;

    DeliveryRights(AccessGate gate, NativeVerbs verbs) {
        this.gate = gate;
        this.rightsAtStart = gate.rights();
        this.verbs = verbs;
    }

    boolean allows(Command command) {
        return refusal(command).isEmpty();
    }

    /** Returns what the client may see of the reply, or the refusal that takes its place. */
    Reply checked(Request request, Reply reply) {
        if (!(request instanceof Command command)) {
            return reply;
        }
        Optional<Reply> refusal = refusal(command);
        if (refusal.isEmpty() || reply instanceof Reply.Err) {
            return reply instanceof Reply.Json json
                    ? Listings.visiblePart(gate, command.verb(), json)
                    : reply;
        }
        if (command.unpinned() instanceof GroupCommand take
                && isTake(command.verb())
                && reply instanceof Reply.Entries taken) {
            giveBack(command, take, taken);
            return refusal.get();
        }
        // The shared cursor cannot move back, so refusing what a GET has taken would lose it.
        boolean hasConsumed =
                command.verb().effect() != Verb.Effect.NONE && !(reply instanceof Reply.Empty);
        return hasConsumed ? reply : refusal.get();
    }

    private Optional<Reply> refusal(Command command) {
        return !isRead(command.verb())
                        || (gate.rights().equals(rightsAtStart) && gate.outage().isEmpty())
                ? Optional.empty()
                : gate.refusal(command);
    }

    /** If this fails, the entries are redelivered when their hold expires. */
    private void giveBack(Command sent, GroupCommand take, Reply.Entries taken) {
        if (take instanceof GroupCommand.TakeAny) {
            for (TakenPart part : TakenPart.decode(taken.entries())) {
                var partition = new Partition(take.topic(), part.partition());
                send(
                        new PinnedCommand(
                                part.topicId(),
                                part.groupId(),
                                giveBackOf(partition, take, part.entries())));
            }
            return;
        }
        GiveBack giveBack = giveBackOf(Partition.of(take.topic()), take, taken.entries());
        send(
                sent instanceof PinnedCommand pinned
                        ? new PinnedCommand(pinned.topicId(), pinned.groupId(), giveBack)
                        : giveBack);
    }

    private void send(Command request) {
        verbs.answer(request, false, () -> true, reply -> {});
    }

    private static GiveBack giveBackOf(
            Partition partition, GroupCommand take, List<Buffer> entries) {
        return new GiveBack(partition.name(), take.group(), 0, GroupRequests.unhandled(entries));
    }

    /** A change that has started is completed, and its sender has to learn the outcome. */
    private static boolean isRead(Verb verb) {
        return verb.effect() == Verb.Effect.NONE || Routing.of(verb).order().removesEntries();
    }

    private static boolean isTake(Verb verb) {
        return Routing.of(verb).order().isTake();
    }
}
