package io.walrus.node.segment;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Retries proposals that name the next leader of a segment. The proposing node may not know yet
 * that the chosen one is being drained; it then catches up with the metadata and chooses again.
 */
public final class NextLeader {
    /** Each retry means that another node began to drain between the choice and the proposal. */
    private static final int CHOICES_MAX = 3;

    private NextLeader() {}

    /**
     * @param choose chooses by the newest metadata and proposes; called again only if nothing was
     *     applied
     * @return the outcome of the last proposal
     */
    public static CompletionStage<Outcome> chosen(
            MetadataService metadata, Supplier<CompletionStage<Outcome>> choose) {
        return chosen(metadata, choose, CHOICES_MAX);
    }

    private static CompletionStage<Outcome> chosen(
            MetadataService metadata, Supplier<CompletionStage<Outcome>> choose, int choicesLeft) {
        Function<Boolean, CompletionStage<Outcome>> chooseAgain =
                seen -> chosen(metadata, choose, choicesLeft - 1);
        return choose.get()
                .thenCompose(
                        outcome ->
                                isOutdated(outcome) && choicesLeft > 1
                                        ? metadata.catchUp().thenCompose(chooseAgain)
                                        : CompletableFuture.completedStage(outcome));
    }

    /** The chosen leader began to drain, or there are more nodes now that can be replicas. */
    private static boolean isOutdated(Outcome outcome) {
        return outcome instanceof Outcome.Refused refused
                && (refused.code() == RefusalCode.NODE_DRAINING
                        || refused.code() == RefusalCode.INVALID_REPLICAS);
    }
}
