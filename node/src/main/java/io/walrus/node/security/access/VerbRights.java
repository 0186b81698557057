package io.walrus.node.security.access;

import io.walrus.metadata.Acl.Operation;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.Optional;

/** Names the rights that each native verb needs. */
final class VerbRights {
    private VerbRights() {}

    static Optional<Reply> refusal(AccessGate gate, Command command) {
        if (gate.isUnrestricted() || command.verb().access() == Verb.Access.EVERYBODY) {
            return Optional.empty();
        }
        if (!gate.isIntroduced()) {
            return Optional.of(wantsToken());
        }
        Optional<String> id = command.transactionalId();
        if (id.isPresent() && !gate.mayUseTransactionalId(id.get())) {
            return Optional.of(
                    new Reply.Err(
                            ErrorCode.FORBIDDEN,
                            "the token '%s' is not allowed to use the transactional id '%s'; add the id to its 'transactions' in the node's tokens file"
                                    .formatted(gate.name(), id.get())));
        }
        return may(gate, command) ? Optional.empty() : Optional.of(forbidden(gate, command));
    }

    private static boolean may(AccessGate gate, Command command) {
        return switch (command.verb().access()) {
            case EVERYBODY, TOKEN -> true;
            case ANY_ON_TOPIC -> gate.visible().test(topicOf(command));
            case READ ->
                    gate.mayOnTopic(Operation.READ, topicOf(command))
                            || maySeeSettings(gate, command);
            case WRITE -> gate.mayOnTopic(Operation.WRITE, topicOf(command));
            case ADMIN ->
                    gate.mayOnTopic(Operation.ALTER, topicOf(command))
                            && mayUseDeadLetters(gate, command);
            case ADMIN_ON_ALL -> gate.mayAdministerAll();
            case NODES -> false;
        };
    }

    /** An administrator needs a group's current settings in order to change only some of them. */
    private static boolean maySeeSettings(AccessGate gate, Command command) {
        return command instanceof GroupCommand.State
                && gate.mayOnTopic(Operation.ALTER, topicOf(command));
    }

    /** A group creates and writes the topic of its dead letters. */
    private static boolean mayUseDeadLetters(AccessGate gate, Command command) {
        return !(command instanceof GroupCommand.OfSettings set)
                || gate.mayOnTopic(Operation.ALTER, set.settings().deadLetters());
    }

    private static String topicOf(Command command) {
        return ((Command.OnTopic) command).topic();
    }

    private static Reply wantsToken() {
        return new Reply.Err(
                ErrorCode.UNAUTHORIZED,
                "this node requires a valid token; send AUTH <token> first");
    }

    private static Reply forbidden(AccessGate gate, Command command) {
        String what =
                command instanceof Command.OnTopic onTopic
                                && command.verb().access() != Verb.Access.ADMIN_ON_ALL
                        ? command.verb() + " on topic " + onTopic.topic()
                        : command.verb() + ", which requires the 'admin' right on *";
        return new Reply.Err(
                ErrorCode.FORBIDDEN,
                "the token '%s' is not allowed to run %s; its rights are set in the node's tokens file"
                        .formatted(gate.name(), what));
    }
}
