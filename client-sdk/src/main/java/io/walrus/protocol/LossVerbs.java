package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;

/** The rows of {@link Verb} for the requests of {@link LossCommand}. */
final class LossVerbs {
    static final VerbRow<LossCommand.Missing> MISSING =
            new VerbRow<>(
                    LossCommand.Missing.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "MISSING <topics>",
                    in -> new LossCommand.Missing(in.topicOrAll()),
                    (missing, out) -> out.word(missing.topics()));

    static final VerbRow<LossCommand.GiveUp> GIVEUP =
            new VerbRow<>(
                    LossCommand.GiveUp.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "GIVEUP <topics> <segmentsMax>",
                    in -> new LossCommand.GiveUp(in.topicOrAll(), in.integer()),
                    (giveUp, out) -> out.word(giveUp.topics()).number(giveUp.segmentsMax()));

    private LossVerbs() {}
}
