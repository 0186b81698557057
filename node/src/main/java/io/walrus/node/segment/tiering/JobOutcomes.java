package io.walrus.node.segment.tiering;

import io.walrus.node.storage.remote.FailingWork;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Failures;
import io.walrus.node.task.OutOfMemory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Reports the attempts of a job to health and to the log. Every job that uses the object store must
 * have one. {@link FailingWork} explains the parameters. Thread-safe.
 */
final class JobOutcomes {

    private final TieringNode node;
    private final String action;
    private final FailingWork failing;
    private final FailureLog log;
    private volatile boolean hasLogged;

    /**
     * @param action the words before a subject, such as "uploading"
     * @param anySubject stands for all subjects in the log, such as "a sealed segment"
     */
    JobOutcomes(TieringNode node, String action, String anySubject) {
        this.node = node;
        this.action = action;
        this.failing = node.store().remote().failingWork();
        this.log = new FailureLog(() -> action + " " + anySubject);
    }

    /** Runs an attempt whose subject is a partition. */
    <T> CompletionStage<T> attempt(
            String partition, BooleanSupplier isWanted, Supplier<CompletionStage<T>> work) {
        return attempt(partition, partition, isWanted, work);
    }

    <T> CompletionStage<T> attempt(
            String subject,
            String partition,
            BooleanSupplier isWanted,
            Supplier<CompletionStage<T>> work) {
        return CompletableFuture.completedStage(work)
                .thenCompose(Supplier::get)
                .whenComplete(
                        (result, failure) -> {
                            if (failure == null) {
                                succeeded(subject, partition);
                            } else {
                                failed(subject, partition, isWanted, failure);
                            }
                        });
    }

    void succeeded(String subject, String partition) {
        failing.succeeded(new FailingWork.Work(action, subject, partition));
        if (hasLogged
                && failing.current().stream()
                        .noneMatch(other -> other.work().action().equals(action))) {
            hasLogged = false;
            log.succeeded();
        }
    }

    void failed(String subject, String partition, BooleanSupplier isWanted, Throwable failure) {
        OutOfMemory.check(failure);
        Throwable cause = Failures.causeOf(failure);
        var work = new FailingWork.Work(action, subject, partition);
        if (isWanted.getAsBoolean()
                && failing.failed(work, cause, node.monotonicMillis(), isWanted)) {
            log.failed(subject + ": " + RemoteStore.describe(cause));
            hasLogged = true;
        }
    }
}
