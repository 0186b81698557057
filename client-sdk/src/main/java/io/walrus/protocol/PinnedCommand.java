package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * A request that is valid for one incarnation of its topic and group only: {@code FOR <topicId>
 * <groupId> <request>}. If either was deleted, the answer is {@code NO_TOPIC} or {@code NO_GROUP},
 * even if another one has the same name by now. The prefix is not a verb: {@link #verb()} is that
 * of the request, and so is the reply.
 *
 * @param topicId the {@code topic_id} that STATE returned; 0 for any
 * @param groupId the {@code group_id} that GROUP returned; 0 for any
 * @param request any request about a topic, except REGISTER, STATE and appends other than APPENDP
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
        if (request instanceof PinnedCommand
                || request instanceof Command.Register
                || request instanceof Command.State
                || (request.verb().group() == Verb.Group.APPEND
                        && !(request instanceof Command.AppendNumbered))) {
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
    public Command.OnTopic unpinned() {
        return request;
    }
}
