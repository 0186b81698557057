package io.walrus.node.routing;

import io.vertx.core.json.JsonArray;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One WAITANY, which is a WAIT in each of its partitions. To those requests it is their connection,
 * which closes with its reply. Any thread may call; the lock guards the results.
 */
final class AnyPartitionWait implements BooleanSupplier {

    private final BooleanSupplier isConnected;
    private final Consumer<Reply> answer;
    private final SortedSet<Integer> ready = new TreeSet<>();
    private int unanswered;
    private boolean isStarted;
    private volatile boolean isAnswered;

    AnyPartitionWait(BooleanSupplier isConnected, Consumer<Reply> answer) {
        this.isConnected = isConnected;
        this.answer = answer;
    }

    /** The reply to a WAITANY that names a single partition. */
    static Reply refusal(String name) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                "WAITANY must name a topic with several partitions, got "
                        + name
                        + "; use WAIT for a single partition");
    }

    void start(RecordCommand.WaitAny wait, List<TopicMetadata> partitions, Router router) {
        int count = wait.entries().size();
        for (int i = 0; i < count; i++) {
            if (wait.partition(i) < 0 || wait.partition(i) >= partitions.size()) {
                answer.accept(Reply.Err.unknownTopic(wait.topic() + "@" + wait.partition(i)));
                return;
            }
        }
        synchronized (this) {
            unanswered = count;
        }
        for (int i = 0; i < count; i++) {
            TopicMetadata partition = partitions.get(wait.partition(i));
            router.ask(
                    new PinnedCommand(partition.id(), 0, wait.waitAt(i, partition.name())),
                    false,
                    this,
                    reply -> record(partition.partition(), reply));
        }
        synchronized (this) {
            isStarted = true;
        }
        answerIfDone();
    }

    /** A partition whose WAIT has failed counts as ready, because reading it reports the error. */
    private void record(int partition, Reply reply) {
        synchronized (this) {
            unanswered--;
            if (!(reply instanceof Reply.Empty)) {
                ready.add(partition);
            }
        }
        answerIfDone();
    }

    private void answerIfDone() {
        List<Integer> found;
        synchronized (this) {
            if (!isStarted || isAnswered || (ready.isEmpty() && unanswered > 0)) {
                return;
            }
            isAnswered = true;
            found = List.copyOf(ready);
        }
        answer.accept(new Reply.Json(new JsonArray(found).encode()));
    }

    /** Returns whether the client still waits. */
    @Override
    public boolean getAsBoolean() {
        return !isAnswered && isConnected.getAsBoolean();
    }
}
