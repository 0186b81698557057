package io.walrus.node.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** Whoever waits for the reply to a request, usually a connection. Any thread may call. */
@FunctionalInterface
public interface Requester {

    /** Never lets a request wait for the object store. */
    Requester IMPATIENT = of(() -> true, download -> CompletableFuture.completedStage(false));

    /** Returns whether the reply is still wanted. */
    boolean isConnected();

    /** Returns the user whose {@linkplain Shares share} of a limit the request uses. */
    default String chargedUser() {
        return Shares.EXEMPT;
    }

    /**
     * Waits for a download from the object store on behalf of the request.
     *
     * @return true after the download, or false as soon as the request must give way, because it
     *     delays later ones
     */
    default CompletionStage<Boolean> awaitStore(CompletionStage<Void> download) {
        return download.thenApply(ended -> true);
    }

    /** Returns a requester that always waits, on behalf of a user. */
    static Requester chargedTo(String user) {
        return of(() -> true, () -> user, download -> download.thenApply(ended -> true));
    }

    static Requester of(
            BooleanSupplier isConnected,
            Function<CompletionStage<Void>, CompletionStage<Boolean>> awaitStore) {
        return of(isConnected, () -> Shares.EXEMPT, awaitStore);
    }

    static Requester of(
            BooleanSupplier isConnected,
            Supplier<String> chargedUser,
            Function<CompletionStage<Void>, CompletionStage<Boolean>> awaitStore) {
        return new Requester() {
            @Override
            public boolean isConnected() {
                return isConnected.getAsBoolean();
            }

            @Override
            public String chargedUser() {
                return chargedUser.get();
            }

            @Override
            public CompletionStage<Boolean> awaitStore(CompletionStage<Void> download) {
                return awaitStore.apply(download);
            }
        };
    }
}
