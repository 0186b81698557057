package io.walrus.metadata;

import java.util.Objects;

/** A command and its id, as sent to the leader and stored in the replicated log. */
public record Proposal(ProposalId id, MetadataCommand command) {
    public Proposal {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(command, "command");
    }
}
