package io.walrus.node.routing;

import io.walrus.internal.wire.Advice;
import io.walrus.metadata.MetadataService;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Tells whether a topic exists. A topic that this node does not know may just have been created on
 * another one, so the node catches up with the metadata before it says no.
 *
 * <p>Any thread. Calls for one topic are answered in their order, on the calling thread or a
 * metadata thread. A node that cannot reach the metadata leader says so after the proposal
 * time-out.
 */
public final class TopicLookup {

    /** What is known about a topic. */
    public enum Answer {
        EXISTS,
        DOES_NOT_EXIST,
        NOBODY_KNOWS
    }

    /**
     * The calls that wait for one answer. The lock guards the queue, and answers are given while it
     * is held.
     */
    private static final class Question {
        private final Queue<Consumer<Answer>> waiting = new ArrayDeque<>();
        private boolean asked;
        private boolean answered;
    }

    private final MetadataService metadata;
    private final Map<String, Question> questions = new ConcurrentHashMap<>();

    public TopicLookup(MetadataService metadata) {
        this.metadata = metadata;
    }

    public void ask(String topic, Consumer<Answer> asker) {
        while (!isKnown(topic) || questions.containsKey(topic)) {
            Question question = questions.computeIfAbsent(topic, name -> new Question());
            if (joined(question, asker)) {
                askOnce(topic, question);
                return;
            }
        }
        asker.accept(Answer.EXISTS);
    }

    private boolean isKnown(String topic) {
        return metadata.view().topic(topic).isPresent();
    }

    private static boolean joined(Question question, Consumer<Answer> asker) {
        synchronized (question) {
            return !question.answered && question.waiting.add(asker);
        }
    }

    private void askOnce(String topic, Question question) {
        synchronized (question) {
            if (question.asked) {
                return;
            }
            question.asked = true;
        }
        metadata.catchUp().thenAccept(isUpToDate -> answer(topic, question, isUpToDate));
    }

    /**
     * Answers under the question's lock, so that later calls do not overtake. A callback may ask
     * another question, so two threads that answered at once could deadlock.
     */
    private synchronized void answer(String topic, Question question, boolean isUpToDate) {
        synchronized (question) {
            Consumer<Answer> next;
            while ((next = question.waiting.poll()) != null) {
                next.accept(isKnown(topic) ? Answer.EXISTS : otherwise(isUpToDate));
            }
            question.answered = true;
            questions.remove(topic, question);
        }
    }

    private static Answer otherwise(boolean isUpToDate) {
        return isUpToDate ? Answer.DOES_NOT_EXIST : Answer.NOBODY_KNOWS;
    }

    /** The error for a topic that does not exist, or of which this node cannot tell. */
    public static RefusedException refusal(Answer answer, String topic) {
        return answer == Answer.DOES_NOT_EXIST
                ? new RefusedException(unknown(topic))
                : Reason.NO_QUORUM.refusal(
                        "this node does not know topic "
                                + topic
                                + " and cannot reach the cluster to look it up; try again");
    }

    private static Reply.Err unknown(String topic) {
        return TopicName.hasPartition(topic)
                ? new Reply.Err(
                        ErrorCode.NO_TOPIC,
                        "unknown topic or partition %s; %s the number of partitions, which are numbered from 0"
                                .formatted(
                                        topic,
                                        Advice.COUNT_PARTITIONS.about(Partition.of(topic).topic())))
                : Reply.Err.unknownTopic(topic);
    }
}
