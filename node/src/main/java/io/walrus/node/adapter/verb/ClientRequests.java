package io.walrus.node.adapter.verb;

import io.walrus.internal.KeyPage;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.Router;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.internal.PartitionFence;
import io.walrus.protocol.internal.Routing;
import java.util.function.Consumer;

/**
 * Translates the names that clients use into stored names. For a client, {@code orders} is a whole
 * topic and {@code orders@0} is its first partition. For {@link Router} and everything below it,
 * {@code orders} is that partition.
 *
 * <p>A request that names a topic with several partitions either covers all of them or is refused.
 * Any thread may call; nothing blocks.
 */
public final class ClientRequests {

    private final Router router;

    private final MetadataService metadata;
    private final WholeTopics wholeTopics;

    ClientRequests(
            Router router, WaitHandlers waits, WholeTopicTakes takes, MetadataService metadata) {
        this.router = router;
        this.metadata = metadata;
        this.wholeTopics = new WholeTopics(router, waits, takes, metadata);
    }

    /** Returns the stored name of the partition that a valid name addresses, or begins with. */
    public static String storedName(String name) {
        return name.endsWith("@0") ? name.substring(0, name.length() - 2) : name;
    }

    /** Answers a client's request other than an append, REGISTER or STATE. */
    void ask(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        if (sent.unpinned() instanceof GroupCommand.OfSettings set) {
            checkDeadLetters(set.settings(), answer, () -> route(sent, requester, answer));
        } else {
            route(sent, requester, answer);
        }
    }

    private void route(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        String name = sent.topic();
        if (TopicName.hasPartition(name)) {
            askPartition(sent, requester, answer);
        } else if (isTopicWide(sent)) {
            router.ask(sent, false, requester, answer);
        } else if (sent instanceof PinnedCommand pinned
                && metadata.view().mayAppearLater(pinned.topicId())) {
            // The client knows a later topic of that name, which may have other partitions.
            Stages.onComplete(
                    Refusals.caughtUp(metadata),
                    current -> askTopic(sent, requester, answer),
                    failure -> answer.accept(Refusals.of(failure)));
        } else {
            router.whenKnown(
                    name, Answer.of(answer)::refuse, () -> askTopic(sent, requester, answer));
        }
    }

    private static boolean isTopicWide(Command.OnTopic sent) {
        return Routing.of(sent.verb()).scope() == Routing.Scope.TOPIC
                || (sent.unpinned() instanceof PreviewCommand preview && preview.isTopicWide());
    }

    private void askPartition(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        String name = sent.topic();
        if (isTopicWide(sent)) {
            answer.accept(
                    new Reply.Err(
                            ErrorCode.BAD_REQUEST,
                            "%s applies to all partitions of a topic, so it must name %s, got %s"
                                    .formatted(sent.verb(), Partition.of(name).topic(), name)));
            return;
        }
        String stored = storedName(name);
        router.ask(
                stored.equals(name) ? sent : CommandParser.withTopic(sent, stored),
                false,
                requester,
                answer);
    }

    private void askTopic(Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        TopicMetadata topic = metadata.view().topics().get(sent.topic());
        if (topic == null) {
            answer.accept(Reply.Err.unknownTopic(sent.topic()));
        } else if (isForAnotherTopic(sent, topic)) {
            router.ask(sent, false, requester, answer);
        } else if (topic.partitions() > 1) {
            wholeTopics.answer(sent, requester, answer);
        } else if (sent.waitMillis() > 0) {
            waitUnlessGrown(sent, requester, answer);
        } else if (KeyPage.isReplyTo(sent)) {
            // This node may not know of a growth yet.
            router.ask(PartitionFence.on(sent, 1), false, requester, answer);
        } else {
            router.ask(sent, false, requester, answer);
        }
    }

    /** The router refuses such a request, because its topic was deleted. */
    private static boolean isForAnotherTopic(Command.OnTopic sent, TopicMetadata topic) {
        return sent instanceof PinnedCommand pinned
                && pinned.topicId() != 0
                && pinned.topicId() != topic.id();
    }

    /** A long poll ends when its topic grows, since it would miss the entries of new partitions. */
    private void waitUnlessGrown(
            Command.OnTopic sent, Requester requester, Consumer<Reply> answer) {
        String topic = sent.topic();
        router.ask(
                sent,
                false,
                untilGrown(topic, requester),
                reply -> {
                    if (reply instanceof Reply.Empty && partitionCount(topic) > 1) {
                        wholeTopics.answerGrown(sent, requester, answer);
                    } else {
                        answer.accept(reply);
                    }
                });
    }

    private Requester untilGrown(String topic, Requester requester) {
        return Requester.of(
                () -> requester.isConnected() && partitionCount(topic) == 1,
                requester::chargedUser,
                requester::awaitStore);
    }

    /**
     * A group stores the name of its dead-letter topic, which every member must be able to read.
     */
    private void checkDeadLetters(GroupCommand.Set set, Consumer<Reply> answer, Runnable accepted) {
        String name = set.deadLetters();
        if (name.equals(Partition.of(set.topic()).topic())) {
            answer.accept(
                    new Reply.Err(
                            ErrorCode.BAD_REQUEST,
                            "the dead-letter topic must not be the source topic, got " + name));
        } else if (name.length() <= TopicName.LENGTH_MAX) {
            accepted.run();
        } else {
            Stages.onComplete(
                    Refusals.appliedNewFeature(
                            Upgrades.require(metadata, FeatureLevel.RECORDS),
                            "it is safe to repeat the request"),
                    raised -> accepted.run(),
                    failure -> answer.accept(Refusals.of(failure)));
        }
    }

    /** A deleted topic counts as one partition, whose requests the router refuses. */
    private int partitionCount(String name) {
        TopicMetadata topic = metadata.view().topics().get(name);
        return topic == null ? 1 : topic.partitions();
    }
}
