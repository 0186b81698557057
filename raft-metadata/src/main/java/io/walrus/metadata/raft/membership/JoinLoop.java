package io.walrus.metadata.raft.membership;

import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.CopiedDirectoryException;
import io.walrus.metadata.raft.replication.LogReports;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Brings this node into its cluster at every start: asks again and again until the leader says that
 * it is in, registered with this boot.
 *
 * <p>Runs on the owning thread.
 */
public final class JoinLoop {
    private static final System.Logger LOG = System.getLogger(JoinLoop.class.getName());
    private static final long HERE_MILLIS = 5;
    private static final long THERE_MILLIS = 50;
    private static final int TOLD_EVERY = 100;
    private static final String WAY_OUT =
            ". A majority of the voters must be running: start the others. If a majority is lost"
                    + " permanently, stop all nodes and run 'walrus node recover' on a surviving one";

    private final RaftNode raftNode;
    private final MemberRequests requests;
    private final RemovalCheck removalCheck;
    private final LogReports logReports;
    private final NodeMetadata self;
    private final BooleanSupplier mayAskToBeLetIn;
    private final PublishedView published;
    private final SingleThreadExecutor executor;
    private final CompletableFuture<Void> in;
    private final Consumer<Throwable> onCopy;
    private int attempts;

    public JoinLoop(
            RaftNode raftNode,
            MemberRequests requests,
            RemovalCheck removalCheck,
            LogReports logReports,
            NodeMetadata self,
            BooleanSupplier mayAskToBeLetIn,
            PublishedView published,
            SingleThreadExecutor executor,
            CompletableFuture<Void> in,
            Consumer<Throwable> onCopy) {
        this.raftNode = raftNode;
        this.requests = requests;
        this.removalCheck = removalCheck;
        this.logReports = logReports;
        this.self = self;
        this.mayAskToBeLetIn = mayAskToBeLetIn;
        this.published = published;
        this.executor = executor;
        this.in = in;
        this.onCopy = onCopy;
    }

    public void step() {
        if (in.isDone()) {
            return;
        }
        attempts++;
        boolean isLed = raftNode.leaderName().isPresent();
        Optional<String> address = isLed ? Optional.empty() : nextSeed();
        if (address.isEmpty() && !isLed && !raftNode.isLeader()) {
            tellNowAndThen("no leader is known here; " + removalCheck.lastAnswer() + WAY_OUT);
            again(THERE_MILLIS);
            return;
        }
        requests.join(self, address).whenComplete(this::answered);
    }

    private void answered(PortMessages.JoinReply reply, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        String detail = cause == null ? reasonOf(reply) : cause.getMessage();
        boolean isLeaderless = failure != null && raftNode.leaderName().isEmpty();
        tellNowAndThen(isLeaderless ? detail + WAY_OUT : detail);
        if (failure == null && reply.stage().equals(PortMessages.JoinReply.COPY)) {
            onCopy.accept(new CopiedDirectoryException(reply.detail()));
            return;
        }
        boolean isIn = failure == null && reply.stage().equals(PortMessages.JoinReply.IN);
        if (!isIn) {
            executor.execute(() -> again(raftNode.isLeader() ? HERE_MILLIS : THERE_MILLIS));
            return;
        }
        boolean isVisible = published.view().node(self.id()).equals(Optional.of(self));
        boolean hasLeader = raftNode.leaderName().isPresent();
        if (isVisible && hasLeader) {
            in.complete(null);
        } else {
            executor.execute(() -> again(HERE_MILLIS));
        }
    }

    /** Explains why a node that got this reply has not joined yet. */
    static String reasonOf(PortMessages.JoinReply reply) {
        return switch (reply.stage()) {
            case PortMessages.JoinReply.IN ->
                    "it was admitted as %s, and is waiting for the cluster's metadata"
                            .formatted(reply.detail());
            case PortMessages.JoinReply.REFUSED -> "it was refused, because " + reply.detail();
            default -> reply.detail();
        };
    }

    /** Stays silent while an unsure voter is the reason, which {@link LogReports} explains. */
    private void tellNowAndThen(String detail) {
        if (attempts % TOLD_EVERY == 0 && logReports.waits().isEmpty()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Node {0} has not joined the cluster yet: {1}",
                    self.id(),
                    detail);
        }
    }

    private void again(long delayMillis) {
        executor.later(delayMillis, this::step);
    }

    private Optional<String> nextSeed() {
        List<String> addresses = mayAskToBeLetIn.getAsBoolean() ? removalCheck.others() : List.of();
        return addresses.isEmpty()
                ? Optional.empty()
                : Optional.of(addresses.get(attempts % addresses.size()));
    }
}
