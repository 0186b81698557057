package io.walrus.node.storage.read;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Failures;
import io.walrus.node.task.Requester;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read needs bytes that have not arrived from the object store. Its caller releases what others
 * may need, and tries again. The download continues in the meantime.
 */
public final class ColdReadException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** A read needs three downloads, unless it crosses holes or loses a range to other readers. */
    private static final int WAITS_MAX = 64;

    private final transient Optional<CompletionStage<Void>> download;

    private ColdReadException(String message, Optional<CompletionStage<Void>> download) {
        super(message, null, false, false);
        this.download = download;
    }

    static ColdReadException downloading(StoredSegment segment, CompletionStage<Void> download) {
        return new ColdReadException(
                segment + " is being downloaded from the object store; try again",
                Optional.of(download));
    }

    static ColdReadException unavailable(StoredSegment segment, String cause) {
        return new ColdReadException(
                "cannot read %s, because the object store is unavailable: %s; try again later"
                        .formatted(segment, cause),
                Optional.empty());
    }

    /** Returns whether a read has failed because of a download or an outage. */
    public static boolean isCauseOf(@Nullable Throwable failure) {
        return failure != null && Failures.causeOf(failure) instanceof ColdReadException;
    }

    /**
     * Returns the download after which a failed read should be repeated, or empty for an outage and
     * any other failure. The stage completes within seconds, and never fails.
     */
    public static Optional<CompletionStage<Void>> downloadOf(@Nullable Throwable failure) {
        return failure != null && Failures.causeOf(failure) instanceof ColdReadException cold
                ? cold.download
                : Optional.empty();
    }

    /** Repeats a read after each download that it needs. No connection may wait for it. */
    public static <T> CompletionStage<T> retrying(Supplier<CompletionStage<T>> read) {
        return retrying(() -> true, read);
    }

    /** Likewise, for a request, which keeps its latest failure if it has to give way. */
    public static <T> CompletionStage<T> retrying(
            Requester requester, Supplier<CompletionStage<T>> read) {
        return retrying(requester, read, WAITS_MAX);
    }

    private static <T> CompletionStage<T> retrying(
            Requester requester, Supplier<CompletionStage<T>> read, int waitsLeft) {
        CompletionStage<T> attempt = read.get();
        Function<Boolean, CompletionStage<T>> next =
                resumes -> resumes ? retrying(requester, read, waitsLeft - 1) : attempt;
        return attempt.exceptionallyCompose(
                failure ->
                        downloadOf(failure)
                                .filter(download -> waitsLeft > 0)
                                .map(download -> requester.awaitStore(download).thenCompose(next))
                                .orElse(attempt));
    }
}
