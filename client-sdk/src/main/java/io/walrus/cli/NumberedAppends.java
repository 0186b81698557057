package io.walrus.cli;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.List;

/**
 * Appends batches one after the other, each stored once, also if an earlier process has sent it and
 * heard no answer: the numbers of the entries tell. Blocks its caller.
 */
final class NumberedAppends {

    private final RetryingCalls calls;
    private final String topic;
    private long topicId;
    private int openSegment;

    NumberedAppends(RetryingCalls calls, String topic) {
        this.calls = calls;
        this.topic = topic;
        findOpenSegment();
    }

    /** Which topic of that name it is. */
    long topicId() {
        return topicId;
    }

    /** The segment that takes the next entries. */
    int openSegment() {
        return openSegment;
    }

    private void findOpenSegment() {
        JsonObject state = StateTable.parse((Reply.Json) calls.ask(new Command.State(topic)));
        topicId = state.getLong("topic_id", 0L);
        openSegment = state.getInteger("current_segment", 1);
    }

    /**
     * Stores a batch, if it is not stored yet.
     *
     * @param sequence the number of its first entry
     * @param from the first segment that may have it already
     * @return the segment that has it
     */
    int append(long producer, long sequence, List<TopicRecord> records, int from) {
        int unsearched = from;
        long topicBefore = topicId;
        RetryingCalls pinned = calls.forTopic(topicId);
        pinned.begin();
        while (true) {
            for (; unsearched < openSegment; unsearched++) {
                var question = new Command.Find(topic, unsearched, producer, sequence);
                if (pinned.ask(question) instanceof Reply.Place place) {
                    return place.segment();
                }
            }
            // The open segment stores the same numbers once, however often they are sent.
            Reply reply = pinned.tryOnce(request(producer, sequence, records));
            if (reply instanceof Reply.Place place) {
                return place.segment();
            }
            pinned.pauseOrFail((Reply.Err) reply);
            findOpenSegment();
            if (topicId != topicBefore) {
                throw new CliFailure(
                        ExitCode.REFUSED,
                        topic + " was deleted and recreated while this command was running");
            }
        }
    }

    /** Plain entries use the request that every release understands. */
    private Command.OnTopic request(long producer, long sequence, List<TopicRecord> records) {
        return records.stream().allMatch(TopicRecord::isPlain)
                ? new Command.AppendNumbered(
                        topic,
                        openSegment,
                        producer,
                        sequence,
                        records.stream().map(TopicRecord::payload).toList())
                : new RecordCommand.Append(
                        topic,
                        openSegment,
                        producer,
                        sequence,
                        records.stream().map(RecordFormat::encode).toList());
    }
}
