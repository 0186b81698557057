package io.walrus.node.replica;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Requests about replicas to other nodes, wherever these are now. Any thread; nothing blocks. */
final class ReplicaLinks {

    /** Sends a request to another node; fails if no reply came. */
    interface Sender {
        Future<Reply> send(NodeMetadata node, Command.OnTopic command);
    }

    private final int self;
    private final MetadataService metadata;
    private final Sender ordered;
    private final Sender unordered;
    private BiConsumer<Command.OnTopic, Consumer<Reply>> here;

    ReplicaLinks(int self, MetadataService metadata, PeerLinks peers) {
        this(
                self,
                metadata,
                (node, command) -> peers.replicate(node, command),
                (node, command) -> peers.askReplica(node, command));
    }

    ReplicaLinks(int self, MetadataService metadata, Sender ordered, Sender unordered) {
        this.self = self;
        this.metadata = metadata;
        this.ordered = ordered;
        this.unordered = unordered;
    }

    /** Sets the handler of requests from this node to itself; call it before the first one. */
    void answerHere(BiConsumer<Command.OnTopic, Consumer<Reply>> requests) {
        here = requests;
    }

    /** Entries and cursors, in the order of the calls; fails if no reply came. */
    Future<Reply> replicate(int node, Command.OnTopic command) {
        return to(node, command, ordered);
    }

    /** Anything else; entries do not wait behind it. Fails if no reply came. */
    Future<Reply> ask(int node, Command.OnTopic command) {
        if (node != self) {
            return to(node, command, unordered);
        }
        Promise<Reply> answer = Promise.promise();
        here.accept(command, answer::tryComplete);
        return answer.future();
    }

    private Future<Reply> to(int node, Command.OnTopic command, Sender sender) {
        Optional<NodeMetadata> member = metadata.view().node(node);
        return member.isEmpty()
                ? Future.failedFuture("node " + node + " is no member")
                : sender.send(member.get(), command);
    }

    void later(long millis, Runnable work) {
        Executor inTime =
                CompletableFuture.delayedExecutor(
                        millis, TimeUnit.MILLISECONDS, ForkJoinPool.commonPool());
        inTime.execute(work);
    }
}
