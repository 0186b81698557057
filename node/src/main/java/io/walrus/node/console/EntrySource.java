package io.walrus.node.console;

import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.function.Consumer;

/** Reads entries by their place, wherever in the cluster they are; no cursor moves. */
@FunctionalInterface
public interface EntrySource {

    /**
     * Answers once, on any thread; refuses who may not read that topic.
     *
     * @param token what the asker shows; empty if nothing
     */
    void read(String token, RecordCommand.Read command, Consumer<Reply> answer);
}
