package io.walrus.node.console;

import io.walrus.node.observe.ClusterQuery;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.Optional;

/** Gives the console access to the cluster. Any thread may call; nothing blocks. */
public interface EntrySource extends ClusterQuery.Router {

    /**
     * Returns the refusal for a token that may not read the topic. {@link #ask} checks no rights.
     *
     * @param token empty if the request has none
     */
    Optional<Reply> refusal(String token, RecordCommand.Read command);
}
