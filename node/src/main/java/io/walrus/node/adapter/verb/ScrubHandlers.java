package io.walrus.node.adapter.verb;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.report.ScrubReport;
import io.walrus.text.JsonText;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Answers SCRUB. A client's request goes to every member, each of which answers with its own row.
 * Any thread; nothing blocks.
 */
public final class ScrubHandlers implements VerbTable.Feature {

    private static final long ANSWER_MILLIS_MAX = 3_000;

    private static final String DOWN = "it is down or does not answer";

    private final MetadataService metadata;
    private final PeerLinks peers;
    private final Scrubber scrubber;
    private final Scheduler scheduler;

    public ScrubHandlers(
            MetadataService metadata, PeerLinks peers, Scrubber scrubber, Scheduler scheduler) {
        this.metadata = metadata;
        this.peers = peers;
        this.scrubber = scrubber;
        this.scheduler = scheduler;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(Command.Scrub.class, this::answer);
    }

    private CompletionStage<Reply> answer(Command.Scrub command, boolean isPeer) {
        if (command.starts()) {
            scrubber.start();
        }
        ScrubReport.Node own = scrubber.report();
        if (isPeer) {
            return CompletableFuture.completedStage(ReplyCodecs.report(own));
        }
        CompletionStage<ScrubReport.Node> here = CompletableFuture.completedStage(own);
        return Stages.<NodeMetadata, ScrubReport.Node>each(
                        metadata.view().nodes().values(),
                        node -> node.id() == own.id() ? here : ask(node, command))
                .thenApply(rows -> ReplyCodecs.report(new ScrubReport(rows)));
    }

    private CompletionStage<ScrubReport.Node> ask(NodeMetadata node, Command.Scrub command) {
        return scheduler
                .within(ANSWER_MILLIS_MAX, peers.askNode(node, command), TimeoutException::new)
                .thenApply(reply -> rowIn(reply, node.id()))
                .exceptionally(failure -> ScrubReport.Node.unknown(node.id(), DOWN));
    }

    private static ScrubReport.Node rowIn(Reply reply, int node) {
        if (reply instanceof Reply.Json json) {
            return ReportJson.read(JsonText.parseObject(json.text()), ScrubReport.Node.class);
        }
        boolean isOlder = reply instanceof Reply.Err err && err.code() == ErrorCode.NO_COMMAND;
        return ScrubReport.Node.unknown(
                node, isOlder ? "it runs an earlier release, which cannot scrub" : DOWN);
    }
}
