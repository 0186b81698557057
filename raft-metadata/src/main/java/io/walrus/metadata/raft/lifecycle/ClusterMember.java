package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Standstill;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.lease.EarlierLeaders;
import io.walrus.metadata.raft.lease.Heartbeats;
import io.walrus.metadata.raft.lease.LeaseGranter;
import io.walrus.metadata.raft.lease.LeaseKeeper;
import io.walrus.metadata.raft.membership.DrainRequest;
import io.walrus.metadata.raft.membership.LeaderHandover;
import io.walrus.metadata.raft.membership.MemberAdmission;
import io.walrus.metadata.raft.membership.MemberRemoval;
import io.walrus.metadata.raft.membership.MemberRequests;
import io.walrus.metadata.raft.membership.RemovalCheck;
import io.walrus.metadata.raft.membership.Voters;
import io.walrus.metadata.raft.replication.BootWitness;
import io.walrus.metadata.raft.replication.CatchUps;
import io.walrus.metadata.raft.replication.FeatureGate;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.LeaderContacts;
import io.walrus.metadata.raft.replication.LogReports;
import io.walrus.metadata.raft.replication.MemberThreads;
import io.walrus.metadata.raft.replication.MetadataStateMachine;
import io.walrus.metadata.raft.replication.PendingRequests;
import io.walrus.metadata.raft.replication.Proposer;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.replication.StateHashes;
import io.walrus.metadata.raft.storage.MemberDirectory;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.CommitNotices;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import io.walrus.metadata.raft.transport.PortRpcServer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Everything of a member that needs a cluster: the library's node and what this node says to the
 * leader, or answers as the leader.
 *
 * <p>Runs on the owning thread, except where a method says otherwise.
 */
public final class ClusterMember {
    private static final System.Logger LOG = System.getLogger(ClusterMember.class.getName());
    private static final long SNAPSHOT_RETRY_MILLIS = 10_000;
    private static final int TICKS_PER_TLS_CHECK = 10;

    /** Longer than a brief stall of the disk, during which a leader still serves the others. */
    private static final int LOG_STUCK_TICKS = 50;

    /** A snapshot takes longer with more topics, so each this many add one interval between two. */
    private static final int TOPICS_PER_SNAPSHOT_INTERVAL = 20_000;

    final StoreIdentity identity;
    public final RaftNode raftNode;
    public final LeaseKeeper lease;
    public final Proposer proposer;
    final RemovalCheck removalCheck;
    final LogReports logReports;
    public final MemberRequests requests;
    final KnownMembers members;
    private final DrainRequest drainRequest;
    private final RaftMetadataOptions options;
    private final SingleThreadExecutor executor;
    final MemberPort port;
    private final PublishedView published;
    private final Heartbeats heartbeats;
    private final MetadataStateMachine stateMachine;
    private final LeaderContacts contacts;
    private final EarlierLeaders earlierLeaders;
    final LeaseGranter leader;
    private final Voters voters;
    private final LeaderHandover handover;
    private final MetadataCodec codec = new MetadataCodec();
    private final PendingRequests pending;
    private final CatchUps catchUps;
    private final Standstill logStandstill = new Standstill(LOG_STUCK_TICKS);
    private boolean isLogStuck;
    private boolean snapshotUnderWay;
    private long ticks;

    ClusterMember(
            StoreIdentity identity,
            String address,
            MemberDirectory directory,
            RaftMetadataOptions options,
            MemberThreads threads,
            MemberPort port,
            KnownMembers members,
            BootWitness witness,
            PublishedView published,
            Runnable onRoleChange,
            Consumer<Throwable> onFailure) {
        this.identity = identity;
        this.options = options;
        this.executor = threads.owner();
        this.port = port;
        this.members = members;
        this.published = published;
        StateHashes hashes = new StateHashes();
        CommitNotices notices = new CommitNotices(port);
        this.contacts = new LeaderContacts(options.nanoClock());
        this.stateMachine =
                new MetadataStateMachine(
                        published,
                        hashes,
                        contacts,
                        threads.work(),
                        onRoleChange,
                        notices,
                        onFailure);
        this.raftNode =
                new RaftNode(
                        directory,
                        identity,
                        options,
                        port,
                        notices,
                        stateMachine,
                        threads.work(),
                        onFailure);
        LeaseTerms terms = new LeaseTerms(options.leaseMillis(), options.leaseMarginMillis());
        this.lease = new LeaseKeeper(terms, options.nanoClock(), published);
        this.proposer =
                new Proposer(
                        identity,
                        options.proposalTimeoutMillis(),
                        executor,
                        port,
                        published,
                        new Proposer.Leadership() {
                            @Override
                            public Optional<String> name() {
                                return raftNode.leaderName();
                            }

                            @Override
                            public boolean isHere() {
                                return raftNode.isLeader();
                            }

                            @Override
                            public CompletableFuture<List<Outcome>> accept(
                                    List<Proposal> proposals) {
                                return leader().accept(proposals);
                            }
                        });
        FeatureGate features = new FeatureGate(members, published);
        this.earlierLeaders =
                new EarlierLeaders(
                        raftNode, stateMachine, contacts, port, options.nanoClock(), executor);
        this.leader =
                new LeaseGranter(
                        raftNode,
                        earlierLeaders,
                        features,
                        members,
                        stateMachine,
                        published,
                        hashes,
                        terms,
                        options.nanoClock(),
                        executor,
                        proposer::propose);
        this.heartbeats =
                new Heartbeats(
                        identity, options, raftNode, lease, leader, published, hashes, port,
                        executor, onFailure);
        this.voters = new Voters(raftNode, leader, members, published, executor, proposer::propose);
        MemberAdmission admission =
                new MemberAdmission(
                        new MetadataCommand.FoundCluster(
                                identity.clusterId(),
                                options.replicationFactor(),
                                options.ackQuorum()),
                        Math.min(options.initialFeatureLevel(), options.featureLevel()),
                        raftNode,
                        leader,
                        voters,
                        features,
                        members,
                        witness,
                        port,
                        published,
                        executor,
                        proposer::propose);
        this.handover = new LeaderHandover(raftNode, leader, published::view);
        MemberRemoval removal =
                new MemberRemoval(raftNode, leader, voters, published, executor, proposer::propose);
        this.drainRequest =
                new DrainRequest(
                        new LeaseHolder(identity.nodeId(), identity.storeId(), identity.boots()),
                        published::view,
                        executor,
                        proposer::propose);
        this.removalCheck =
                new RemovalCheck(
                        identity, raftNode, members, options, executor, port, published, address);
        this.logReports =
                new LogReports(identity.nodeId(), raftNode, members, port, executor, onFailure);
        this.pending = new PendingRequests(executor);
        this.catchUps = new CatchUps(raftNode, pending, executor, options.proposalTimeoutMillis());
        this.requests =
                new MemberRequests(
                        identity,
                        options.proposalTimeoutMillis(),
                        raftNode,
                        admission,
                        removal,
                        published,
                        executor,
                        pending,
                        port,
                        members);
    }

    /**
     * Starts the library, and then answers other members, who would ask it; blocking, on a thread
     * of its own.
     */
    void start() {
        new PortRpcServer(port, contacts::note).register();
        raftNode.start(members);
        logReports.register();
        port.handleOnEventLoop(PortNames.PROPOSE, call -> executor.execute(() -> proposed(call)));
        port.handleOnEventLoop(PortNames.HEARTBEAT, heartbeats::received);
        port.handle(PortNames.EARLIER_LEADER, earlierLeaders::asked);
        port.handle(PortNames.IS_MEMBER, call -> executor.execute(() -> isMemberAsked(call)));
        port.handle(
                PortNames.MEMBERS,
                call ->
                        call.reply(
                                PortNames.MEMBERS,
                                codec.encode(
                                        "members",
                                        new PortMessages.MembersReply(
                                                List.copyOf(members.addresses())))));
        requests.register();
    }

    /** Once a heartbeat period. */
    void tick() {
        leader.tick(options.heartbeatMillis());
        heartbeats.send();
        voters.tick();
        drainRequest.tick();
        snapshotIfDue();
        stepDownIfLogIsStuck();
        handover.tick();
        if (++ticks % TICKS_PER_TLS_CHECK == 0) {
            port.checkTls(this::otherMembers);
        }
    }

    void keepElectionTimer() {
        raftNode.keepElectionTimer(drainRequest.isDraining());
    }

    /** Any thread; completes when the handover has begun. */
    public CompletableFuture<Void> handOver() {
        return pending.ask(
                begun -> {
                    handover.request();
                    begun.complete(null);
                },
                stopped -> stopped.complete(null));
    }

    private List<String> otherMembers() {
        return raftNode.configured().stream()
                .filter(name -> !name.equals(raftNode.name()))
                .toList();
    }

    /** Any thread; completes when the cluster has agreed, and not at all if this member stops. */
    public CompletableFuture<Void> drain() {
        return onOwningThread(drainRequest::drain);
    }

    /** Any thread; likewise. */
    public CompletableFuture<Void> undrain() {
        return onOwningThread(drainRequest::undrain);
    }

    private CompletableFuture<Void> onOwningThread(Supplier<CompletableFuture<Void>> what) {
        return CompletableFuture.supplyAsync(what, executor).thenCompose(done -> done);
    }

    /** Any thread. */
    public CompletableFuture<Boolean> catchUp() {
        return catchUps.catchUp();
    }

    /** This member stops: who waits for something here hears that it does not come. */
    void stopWaiting() {
        proposer.close();
        pending.close();
    }

    /** Any thread. */
    public CompletableFuture<Void> snapshot() {
        return raftNode.snapshot()
                .thenAccept(
                        status -> {
                            if (!status.isOk()) {
                                throw new IllegalStateException(status.getErrorMsg());
                            }
                        });
    }

    long appliedIndex() {
        return stateMachine.appliedIndex();
    }

    private LeaseGranter leader() {
        return leader;
    }

    private void snapshotIfDue() {
        long intervals = 1 + published.view().topics().size() / TOPICS_PER_SNAPSHOT_INTERVAL;
        long since = stateMachine.sinceSnapshot() / intervals;
        if (snapshotUnderWay
                || since < options.snapshotEveryEntries()
                || isLogStuck
                || raftNode.waitsForRoom()) {
            return;
        }
        snapshotUnderWay = true;
        raftNode.snapshot()
                .whenCompleteAsync(
                        (status, failure) -> {
                            boolean isDone = failure == null && status.isOk();
                            if (!isDone) {
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "Cannot take a snapshot of the metadata, will retry: {0}",
                                        failure == null ? status.getErrorMsg() : failure);
                            }
                            executor.later(
                                    isDone ? 0 : SNAPSHOT_RETRY_MILLIS,
                                    () -> snapshotUnderWay = false);
                        },
                        executor);
    }

    /**
     * A leader that cannot store its log would sooner or later keep all members waiting. It steps
     * down once the others have committed an entry without it, which shows that they can continue.
     * If they cannot, no other leader could do better.
     */
    private void stepDownIfLogIsStuck() {
        long stored = raftNode.storedIndex();
        long committed = stateMachine.appliedIndex();
        isLogStuck =
                logStandstill.tick(stored, committed)
                        || (raftNode.waitsForRoom() && stored < committed);
        if (isLogStuck) {
            handover.request();
        }
    }

    private void proposed(IncomingCall call) {
        if (!raftNode.isLeader()) {
            call.fail("not the leader");
            return;
        }
        leader.accept(codec.decodeProposals(call.body()))
                .thenAccept(
                        outcomes -> call.reply(PortNames.PROPOSE, codec.encodeOutcomes(outcomes)));
    }

    private void isMemberAsked(IncomingCall call) {
        if (raftNode.isLeader()) {
            removalCheck.asked(call);
        } else {
            requests.forward(call);
        }
    }
}
