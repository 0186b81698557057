package io.walrus.node.routing;

import io.walrus.protocol.Command;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;

/** How many bytes of entries a kind of request asks for, and how to make it ask for fewer. */
public record ReplySize(
        ToIntFunction<Command> asked,
        BiFunction<Command.OnTopic, Integer, Command.OnTopic> limited) {

    /** A reply without entries, which needs no reservation. */
    public static final ReplySize SMALL = new ReplySize(command -> 0, (command, bytes) -> command);

    /** One entry, however large. */
    public static final ReplySize ONE_ENTRY =
            new ReplySize(command -> 1, (command, bytes) -> command);

    public static <C extends Command.OnTopic> ReplySize of(
            Class<C> kind, ToIntFunction<C> asked, BiFunction<C, Integer, C> limited) {
        return new ReplySize(
                command -> asked.applyAsInt(kind.cast(command)),
                (command, bytes) -> limited.apply(kind.cast(command), bytes));
    }

    public int askedBy(Command command) {
        return asked.applyAsInt(command);
    }

    public Command.OnTopic limit(Command.OnTopic command, int bytes) {
        return bytes >= askedBy(command) ? command : limited.apply(command, bytes);
    }
}
