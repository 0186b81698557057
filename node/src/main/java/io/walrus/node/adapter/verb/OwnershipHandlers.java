package io.walrus.node.adapter.verb;

import io.walrus.node.segment.tiering.StoreRegistration;
import io.walrus.node.segment.tiering.WitnessLinks;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

/** Answers the verbs about who owns the objects in the store, and who can see them. */
public record OwnershipHandlers(StoreRegistration registration, WitnessLinks witnesses)
        implements VerbTable.Feature {

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(
                Command.ClaimStore.class,
                (claim, isPeer) ->
                        registration.changeOwner(claim.adopts()).thenApply(done -> Reply.ok()));
        verbs.unrouted(Command.HasObject.class, (asked, isPeer) -> witnesses.answer(asked));
    }
}
