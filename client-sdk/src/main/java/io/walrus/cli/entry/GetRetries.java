package io.walrus.cli.entry;

import io.vertx.core.Future;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code walrus get --follow} continues after a failure. A request without a
 * definite reply may have consumed entries, so the command warns at once, and fails when it ends.
 */
final class GetRetries {

    private static final long FAILING_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private final Consumer<String> warnings;
    private final LongSupplier nanoClock;
    private boolean hasReachedNode;
    private @Nullable Long failingSinceNanos;
    private @Nullable CliFailure lostReply;

    /** The lost replies since the last call of {@link #allowsRetry}. */
    private final List<CliFailure> unreported = new ArrayList<>();

    GetRetries(Consumer<String> warnings, LongSupplier nanoClock) {
        this.warnings = warnings;
        this.nanoClock = nanoClock;
    }

    /** Waits for a request that consumes entries, and throws a {@link CliFailure} if it fails. */
    Reply await(Future<Reply> request) {
        try {
            Reply reply = ServerConnection.await(request);
            hasReachedNode = true;
            ServerConnection.accepted(reply);
            failingSinceNanos = null;
            return reply;
        } catch (CliFailure failure) {
            if (isUnknown(request)) {
                unreported.add(failure);
            }
            throw failure;
        }
    }

    private static boolean isUnknown(Future<Reply> request) {
        return request.cause() instanceof WalrusClientException known
                ? known.mayHaveHappened() && known.kind() != WalrusClientException.Kind.MALFORMED
                : request.result() instanceof Reply.Err err && err.code() == ErrorCode.UNKNOWN;
    }

    boolean isTransient(CliFailure failure) {
        return failure.isTemporary() || unreported.contains(failure);
    }

    /** Call this once for each batch that fails. A wrong address is never retried. */
    boolean allowsRetry(CliFailure failure) {
        boolean isTransient = isTransient(failure);
        if (!unreported.isEmpty()) {
            lostReply = unreported.get(0);
            warnings.accept(
                    "entries may have been consumed without being printed: "
                            + lostReply.getMessage());
            unreported.clear();
        }
        long now = nanoClock.getAsLong();
        if (failingSinceNanos == null) {
            failingSinceNanos = now;
        }
        return isTransient && hasReachedNode && now - failingSinceNanos <= FAILING_NANOS_MAX;
    }

    /** Lets a script see from the exit code that its output may be incomplete. */
    void failIfReplyWasLost() {
        if (lostReply != null) {
            throw lostReply.followedBy(
                    "The command continued after this, so entries may be missing from its output");
        }
    }
}
