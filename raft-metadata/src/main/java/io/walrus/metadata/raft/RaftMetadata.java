package io.walrus.metadata.raft;

import io.vertx.core.Vertx;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.raft.classpath.HostLibraries;
import io.walrus.metadata.raft.lifecycle.ClusterMember;
import io.walrus.metadata.raft.lifecycle.MemberLifecycle;
import io.walrus.metadata.raft.lifecycle.RaftGossip;
import io.walrus.metadata.raft.lifecycle.StartChecks;
import io.walrus.metadata.raft.lifecycle.StatusReader;
import io.walrus.metadata.raft.storage.FormatVersions;
import io.walrus.metadata.raft.transport.FreePort;
import io.walrus.metadata.raft.transport.PortNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * One member of the metadata cluster, which provides the replicated state, this node's lease, and
 * membership changes.
 *
 * <p>All instance methods are thread-safe and non-blocking. Stages complete on the member's own
 * threads, which must not be blocked.
 */
public final class RaftMetadata implements MetadataService {

    static {
        RaftGossip.findMembersBy(service -> ((RaftMetadata) service).lifecycle.member());
    }

    final MemberLifecycle lifecycle;

    private RaftMetadata(MemberLifecycle lifecycle) {
        this.lifecycle = lifecycle;
    }

    /**
     * Checks the directory's identity, binds the metadata port and starts the member.
     *
     * <p>The stage completes when the port is bound and the state has been loaded from disk. Use
     * {@link #ready()} to wait until the node has joined the cluster. The stage fails with {@link
     * MetadataStartException} if the directory belongs to another node or cluster, if another
     * process has locked it, or if there is no address to join and bootstrap is not allowed.
     */
    public static CompletionStage<RaftMetadata> start(Vertx vertx, RaftMetadataOptions options) {
        RaftMetadataOptions settings = new RaftMetadataOptions(options);
        CompletableFuture<RaftMetadata> started = new CompletableFuture<>();
        Thread starter =
                new Thread(
                        () -> {
                            try {
                                HostLibraries.requireVertx();
                                HostLibraries.requireProtobufEarly();
                                started.complete(
                                        new RaftMetadata(MemberLifecycle.start(vertx, settings)));
                            } catch (RuntimeException | Error e) {
                                started.completeExceptionally(e);
                            }
                        },
                        "metadata-" + settings.nodeId() + "-start");
        starter.setDaemon(true);
        starter.start();
        return started;
    }

    /**
     * Completes when this node is a voter or a learner, is registered with its current addresses
     * and boot, and has seen a leader. Joining is retried until then. The stage fails if the member
     * stops first, with {@link NodeRemovedException} if the node was removed from its cluster and
     * has no address to join, and with {@link OutdatedDirectoryException} if its directory is an
     * old copy.
     */
    public CompletionStage<Void> ready() {
        return lifecycle.ready.minimalCompletionStage();
    }

    @Override
    public ClusterMetadata view() {
        return lifecycle.published.view();
    }

    @Override
    public CompletionStage<Outcome> propose(MetadataCommand command) {
        ClusterMember member = lifecycle.member();
        if (member == null || lifecycle.isClosing()) {
            RefusalCode code =
                    lifecycle.isClosing() ? RefusalCode.CLOSED : RefusalCode.NOT_A_MEMBER;
            return CompletableFuture.completedStage(
                    new Outcome.Refused(
                            code, "a member of a cluster", "node " + lifecycle.options.nodeId()));
        }
        return onCallbackThread(member.proposer.propose(command));
    }

    @Override
    public CompletionStage<Boolean> catchUp() {
        ClusterMember member = lifecycle.member();
        return member == null || lifecycle.isClosing()
                ? CompletableFuture.completedStage(false)
                : onCallbackThread(member.catchUp());
    }

    @Override
    public Subscription onChange(Consumer<ViewChange> listener) {
        return lifecycle.published.onChange(listener);
    }

    /**
     * Returns the node, store and boot under which this member holds its lease. The boot is 0 until
     * the node knows its cluster.
     */
    public LeaseHolder holder() {
        return lifecycle.holder();
    }

    /**
     * Returns the time, on the monotonic clock from the options, from which this node must not
     * acknowledge writes. A later call may return a later deadline. Read it before {@link #view()},
     * and pass both to {@code LeaseGate}. The call costs one volatile read.
     */
    public long leaseDeadlineNanos() {
        ClusterMember member = lifecycle.member();
        return member == null
                ? lifecycle.options.nanoClock().getAsLong()
                : member.lease.deadlineNanos();
    }

    /**
     * Returns the nodes that can be assigned new segments: those that the metadata leader
     * considered live at the last heartbeat and that are not draining in this node's view.
     */
    public SortedSet<Integer> liveNodes() {
        ClusterMember member = lifecycle.member();
        SortedSet<Integer> live = new TreeSet<>();
        if (member != null) {
            live.addAll(member.lease.standing().live());
            live.removeAll(view().draining());
        }
        return live;
    }

    @Override
    public CompletionStage<Void> drain() {
        return whileOpen(ClusterMember::drain);
    }

    @Override
    public CompletionStage<Void> undrain() {
        return whileOpen(ClusterMember::undrain);
    }

    private CompletionStage<Void> whileOpen(Function<ClusterMember, CompletableFuture<Void>> what) {
        ClusterMember member = lifecycle.member();
        return member == null || lifecycle.isClosing()
                ? CompletableFuture.failedStage(new IllegalStateException("not in a cluster"))
                : onCallbackThread(what.apply(member));
    }

    /** Returns the status of the cluster as this node knows it, without any I/O. */
    public RaftStatus status() {
        ClusterMember member = lifecycle.member();
        return member == null
                ? StatusReader.outside(lifecycle.options.nodeId())
                : StatusReader.of(member, lifecycle.published.view());
    }

    /**
     * Checks that a member's directory was not written by a newer release, without changing it.
     * {@link #start} makes the same check; call this method if you open other files of the same
     * release first. This method blocks.
     *
     * @throws MetadataStartException if a file has a newer format; the message names the file, its
     *     format and the supported format
     */
    public static void checkFormats(Path dataDir) {
        FormatVersions.check(dataDir);
    }

    /**
     * Checks the options as {@link #start} does, without opening anything. This method blocks while
     * it resolves the Raft host.
     *
     * @throws MetadataStartException if a member cannot start with them
     */
    public static void checkOptions(RaftMetadataOptions options) {
        StartChecks.checkOptions(options);
    }

    /**
     * Returns a port that is currently free on the given host and is outside the ephemeral port
     * range, for a member that must restart at the same address.
     *
     * <p>This method is thread-safe. It opens and closes a socket.
     *
     * @throws IOException if the host is not an address of this machine, or no port is free
     */
    public static int freePort(String host) throws IOException {
        return FreePort.free(host);
    }

    /** Returns the port to which the metadata server is bound. */
    public int actualPort() {
        return lifecycle.boundPort();
    }

    /**
     * Removes a node from the Raft group and from the state, and abandons any entries that only it
     * holds. The request is refused for the last voter, and while the node leads an unsealed
     * segment. It can be made on any node.
     *
     * <p>Stop the removed node afterwards. If it is restarted with an address to join, it rejoins;
     * otherwise it fails with {@link NodeRemovedException}.
     */
    public CompletionStage<Outcome> leave(int nodeId) {
        return remove(PortNames.LEAVE, nodeId);
    }

    /**
     * Removes a node like {@link #leave}, unless it holds entries that no other node has. In that
     * case the request is refused with {@link RefusalCode#ONLY_COPY}, and the node remains a
     * member. The check and the removal are atomic, so nothing can be written between them.
     */
    public CompletionStage<Outcome> retire(int nodeId) {
        return remove(PortNames.RETIRE, nodeId);
    }

    /**
     * Removes a node that is permanently down, and abandons the data that only its store has. The
     * segments that it was leading are left without an entry count. The request is refused with
     * {@link RefusalCode#NODE_ALIVE} while the node may hold a lease or its segments are still
     * being reassigned. It can be made on any other node.
     */
    public CompletionStage<Outcome> expel(int nodeId) {
        return remove(PortNames.EXPEL, nodeId);
    }

    /**
     * Removes a node like {@link #expel}, but refuses with {@link RefusalCode#ONLY_COPY} if the
     * node holds entries that no other node has. If the node may still be alive, that refusal takes
     * precedence.
     */
    public CompletionStage<Outcome> expelUnneeded(int nodeId) {
        return remove(PortNames.EXPEL_UNNEEDED, nodeId);
    }

    private CompletionStage<Outcome> remove(String how, int nodeId) {
        ClusterMember member = lifecycle.member();
        return member == null || lifecycle.isClosing()
                ? CompletableFuture.completedStage(
                        new Outcome.Refused(
                                RefusalCode.NOT_A_MEMBER,
                                "a member of a cluster",
                                "node " + lifecycle.options.nodeId()))
                : onCallbackThread(member.requests.remove(how, nodeId));
    }

    /**
     * Asks the metadata leader to transfer leadership to the given node. The stage fails if that
     * node is not a voter or cannot take over.
     */
    public CompletionStage<Void> transferLeadership(int nodeId) {
        return whileOpen(member -> member.requests.transfer(nodeId));
    }

    /**
     * Hands the metadata leadership to the healthiest other voter, if this node has it. The stage
     * completes when the transfer has begun, and {@link #status} shows its result.
     */
    public CompletionStage<Void> handOverLeadership() {
        return whileOpen(ClusterMember::handOver);
    }

    /**
     * Takes a snapshot of this node's state and truncates its log. The stage completes when the
     * snapshot is on disk.
     */
    public CompletionStage<Void> snapshot() {
        return whileOpen(ClusterMember::snapshot);
    }

    /**
     * Returns a stage that fails if this member stops unexpectedly, and otherwise never completes.
     * The cause is a damaged disk, a diverged state, {@link NodeRemovedException}, {@link
     * CopiedDirectoryException}, {@link OutdatedDirectoryException} or {@link
     * ClusterReplacedException}.
     */
    public CompletionStage<Void> failure() {
        return lifecycle.failure.minimalCompletionStage();
    }

    /**
     * Stops the member. The stage completes when its threads, port and locks have been released,
     * after which a member can be started on the directory again. This method is idempotent.
     */
    public CompletionStage<Void> close() {
        return lifecycle.close().minimalCompletionStage();
    }

    private <T> CompletionStage<T> onCallbackThread(CompletableFuture<T> future) {
        CompletableFuture<T> told = new CompletableFuture<>();
        future.whenComplete((value, failure) -> tell(told, value, failure));
        return told.minimalCompletionStage();
    }

    private <T> void tell(CompletableFuture<T> told, T value, Throwable failure) {
        Runnable telling =
                failure == null
                        ? () -> told.complete(value)
                        : () -> told.completeExceptionally(failure);
        try {
            lifecycle.callbacks().execute(telling);
        } catch (RejectedExecutionException e) {
            telling.run();
        }
    }
}
