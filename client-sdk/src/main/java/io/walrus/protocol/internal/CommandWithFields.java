package io.walrus.protocol.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;

/** A request with the prefix {@code WITH}. Only {@link Fields} creates and inspects one. */
sealed interface CommandWithFields extends Command.Internal {

    Command request();

    @Override
    default Verb verb() {
        return request().verb();
    }

    @Override
    default List<Buffer> entries() {
        return request().entries();
    }

    @Override
    default int waitMillis() {
        return request().waitMillis();
    }

    @Override
    default Optional<String> transactionalId() {
        return request().transactionalId();
    }

    @Override
    default Command unpinned() {
        return request();
    }

    record OfTopic(Fields fields, Command.OnTopic request)
            implements CommandWithFields, Command.InternalOnTopic {
        @Override
        public String topic() {
            return request.topic();
        }

        @Override
        public String toString() {
            return fields.prefix() + request;
        }
    }

    record OfNode(Fields fields, Command request) implements CommandWithFields {
        @Override
        public String toString() {
            return fields.prefix() + request;
        }
    }
}
