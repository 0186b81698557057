package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Waits for the proposals of one entry that this leader put into the log. Their outcomes are
 * unknown if the leadership was lost, because the next leader may still commit the entry.
 */
final class AppliedClosure implements Closure {
    private final List<Proposal> proposals;
    private final CompletableFuture<List<Outcome>> result = new CompletableFuture<>();

    AppliedClosure(List<Proposal> proposals) {
        this.proposals = proposals;
    }

    List<Proposal> proposals() {
        return proposals;
    }

    CompletableFuture<List<Outcome>> result() {
        return result;
    }

    void applied(List<Outcome> outcomes) {
        result.complete(outcomes);
    }

    /** The library calls it only when the entry was not applied here. */
    @Override
    public void run(Status status) {
        if (!result.isDone()) {
            result.complete(
                    proposals.stream()
                            .<Outcome>map(
                                    proposal ->
                                            new Outcome.Unknown(
                                                    proposal.id(), "the leadership was lost"))
                            .toList());
        }
    }
}
