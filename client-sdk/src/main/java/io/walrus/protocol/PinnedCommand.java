package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Optional;

/**
 * A request that identifies its topic and group by id: {@code FOR <topicId> <groupId> <request>}.
 * If either was deleted, the request fails with {@code NO_TOPIC} or {@code NO_GROUP}, even if a new
 * one has the same name. The prefix is not a verb, so {@link #verb()} and the reply are those of
 * the wrapped request.
 *
 * <p>A node forwards the batch of a Kafka producer as {@code FOR <topicId> <origin> APPENDR}. With
 * origin 1, the leader applies Kafka's epochs, and with 2 it also lets an unknown producer start at
 * any number.
 *
 * <p>The node that receives a request checks the ids. If it forwards the request, the second node
 * checks them again, unless the request is {@code APPENDP}.
 *
 * @param topicId the {@code topic_id} that STATE returned, or 0 to match any topic
 * @param groupId the {@code group_id} that GROUP returned, or 0 to match any group
 * @param request any request about a topic, except REGISTER, CREATE, STATE and appends other than
 *     APPENDP, APPENDR, APPENDIF, APPENDK, APPENDZ and TXAPPEND
 */
public record PinnedCommand(long topicId, long groupId, Command.OnTopic request)
        implements Command.Prefixed {
    static final String PREFIX = "FOR";
    static final String USAGE = "FOR <topicId> <groupId> <request>";

    public PinnedCommand {
        if (topicId < 0 || groupId < 0) {
            throw new IllegalArgumentException(
                    "ids must be at least 0, got %d and %d".formatted(topicId, groupId));
        }
        Command plain = request.unpinned();
        if (request instanceof PinnedCommand
                || plain instanceof Command.Register
                || plain instanceof RecordCommand.Create
                || plain instanceof Command.State
                || (request.verb().group() == Verb.Group.APPEND
                        && !(plain instanceof Command.AppendNumbered)
                        && !(plain instanceof RecordCommand.Append)
                        && !(plain instanceof RecordCommand.Conditional)
                        && !(plain instanceof BatchCommand.Append)
                        && !(plain instanceof TransactionCommand.AppendRecords))) {
            throw new IllegalArgumentException(request.verb() + " cannot be sent with this prefix");
        }
    }

    @Override
    public Verb verb() {
        return request.verb();
    }

    @Override
    public String topic() {
        return request.topic();
    }

    @Override
    public List<Buffer> entries() {
        return request.entries();
    }

    @Override
    public int waitMillis() {
        return request.waitMillis();
    }

    @Override
    public Optional<String> transactionalId() {
        return request.transactionalId();
    }

    @Override
    public Command.OnTopic unpinned() {
        return (Command.OnTopic) request.unpinned();
    }
}
