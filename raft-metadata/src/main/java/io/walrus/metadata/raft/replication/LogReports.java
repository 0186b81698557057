package io.walrus.metadata.raft.replication;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.UnsureVoter.Log;
import io.walrus.metadata.raft.replication.UnsureVoter.LogEnd;
import io.walrus.metadata.raft.transport.Callee;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortException;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortMessages.LogReport;
import io.walrus.metadata.raft.transport.PortMessages.LogReportRequest;
import io.walrus.metadata.raft.transport.PortNames;
import io.walrus.metadata.raft.transport.PortRpcClient;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the other voters where their logs end. An {@linkplain UnsureVoter unsure voter} needs the
 * answers in order to vote again. Any member without a leader asks too, to learn whether an unsure
 * voter is the reason, and which nodes that voter needs.
 *
 * <p>Releases before 0.7.0 do not know the question. Their pre-votes serve as the answer.
 *
 * <p>Runs on the owning thread, except where a method says otherwise.
 */
public final class LogReports {
    private static final System.Logger LOG = System.getLogger(LogReports.class.getName());
    private static final int TICKS_PER_ROUND = 3;

    private static final int TICKS_PER_REMINDER = 600;

    private final int nodeId;
    private final RaftNode raftNode;
    private final KnownMembers members;
    private final MemberPort port;
    private final SingleThreadExecutor executor;
    private final Consumer<Throwable> onFailure;
    private final MetadataCodec codec = new MetadataCodec();
    private final Set<String> inFlight = new HashSet<>();
    private final VoterWaits waits;
    private CompletableFuture<Void> check = CompletableFuture.completedFuture(null);
    private long ticks;
    private long loggedTicks;
    private Map<Integer, String> logged = Map.of();

    public LogReports(
            int nodeId,
            RaftNode raftNode,
            KnownMembers members,
            MemberPort port,
            SingleThreadExecutor executor,
            Consumer<Throwable> onFailure) {
        this.nodeId = nodeId;
        this.raftNode = raftNode;
        this.members = members;
        this.port = port;
        this.executor = executor;
        this.onFailure = onFailure;
        this.waits = new VoterWaits(nodeId, raftNode.name(), members::describe);
    }

    /** Call this once, after the Raft node has started. Any thread. */
    public void register() {
        port.handle(PortNames.LOG_REPORT, this::asked);
        raftNode.onPreVoteWhileUnsure(
                (member, term, end) -> executor.execute(() -> preVoted(member, term, end)));
    }

    /** See {@link VoterWaits#byVoter}. Any thread. */
    public SortedMap<Integer, String> waits() {
        return waits.byVoter();
    }

    /** See {@link VoterWaits#isClusterWaiting}. Any thread. */
    public boolean isClusterWaiting() {
        return waits.isClusterWaiting();
    }

    /** Call this once per heartbeat period. */
    public void tick() {
        boolean hasLeader = raftNode.leaderName().isPresent();
        waits.tick(hasLeader);
        if (raftNode.isUnsure() && check.isDone()) {
            check = raftNode.clearMarkIfSure().whenComplete((done, failure) -> checked(failure));
        }
        if (!hasLeader
                && (waits.isOverdue() || raftNode.isUnsure())
                && ticks % TICKS_PER_ROUND == 0) {
            raftNode.log().ifPresent(own -> others(own).forEach(this::ask));
        }
        if (waits.isOverdue()) {
            raftNode.log().ifPresent(own -> waits.update(own.voters(), raftNode.needed(own)));
        }
        logWaits();
        ticks++;
    }

    private void checked(@Nullable Throwable failure) {
        if (failure != null) {
            onFailure.accept(failure);
        } else if (!raftNode.isUnsure()) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Node {0} has every committed Raft entry that any voter has, and votes again",
                    nodeId);
        }
    }

    private Set<String> others(Log own) {
        var names = new HashSet<>(own.voters().isEmpty() ? members.raftNames() : own.voters());
        names.addAll(raftNode.needed(own));
        // A voter that only a report names must be asked again too, since its log can change.
        names.addAll(waits.answering());
        names.remove(raftNode.name());
        return names;
    }

    /** The timeout is long, because one that passes breaks the connection for votes too. */
    private void ask(String member) {
        if (!inFlight.add(member)) {
            return;
        }
        var request = new LogReportRequest(raftNode.isUnsure() ? raftNode.term() : 0);
        var _ =
                port.callMember(
                                new Callee(member, FeatureLevel.INTEGRITY),
                                PortNames.LOG_REPORT,
                                codec.encode("log", request),
                                PortRpcClient.SYNCED_REPLY_MILLIS)
                        .whenCompleteAsync(
                                (reply, failure) -> answered(member, reply, failure), executor);
    }

    private void answered(String member, PortFrame reply, @Nullable Throwable failure) {
        inFlight.remove(member);
        if (failure != null) {
            waits.silent(
                    member,
                    failure instanceof PortException said
                            && said.kind() == PortException.Kind.TOO_OLD);
            return;
        }
        LogReport report = codec.decode("log", LogReport.class, reply.body());
        waits.answered(member, report);
        var end = new LogEnd(report.lastTerm(), report.lastIndex());
        raftNode.heard(
                member, report.term(), new Log(end, Set.copyOf(report.voters()), report.isSure()));
    }

    /** A pre-vote does not name the sender's voters, so any known member may be one. */
    private void preVoted(String member, long term, LogEnd end) {
        if (waits.isEarlierRelease(member)) {
            var voters = new HashSet<>(members.raftNames());
            voters.addAll(raftNode.configured());
            raftNode.heard(member, term, new Log(end, voters));
        }
    }

    /** Runs on a thread of the port, and may block. */
    private void asked(IncomingCall call) {
        raftNode.enterTerm(codec.decode("log", LogReportRequest.class, call.body()).term());
        long term = raftNode.term();
        boolean isSure = !raftNode.isUnsure();
        Optional<Log> own = raftNode.log().map(log -> new Log(log.end(), log.voters(), isSure));
        if (own.isEmpty()) {
            call.fail("this member is waiting for its disk or for a file descriptor");
            return;
        }
        call.reply(PortNames.LOG_REPORT, codec.encode("log", waits.report(term, own.get())));
    }

    private void logWaits() {
        Map<Integer, String> now = waits.byVoter();
        if (!now.equals(logged) || ticks - loggedTicks >= TICKS_PER_REMINDER) {
            logged = now;
            loggedTicks = ticks;
            now.forEach(LogReports::warn);
        }
    }

    private static void warn(int voter, String needed) {
        LOG.log(
                System.Logger.Level.WARNING,
                ("The metadata has no leader. Node %s may have lost the end of its Raft log, and"
                                + " waits for %s, which may have the only copy. Start the missing"
                                + " nodes. If they cannot return, stop all nodes and run 'walrus"
                                + " node recover', which gives up what only they have")
                        .formatted(voter, needed));
    }
}
