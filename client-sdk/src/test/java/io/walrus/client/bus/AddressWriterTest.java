package io.walrus.client.bus;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Messages for a new address wait until its topic exists. */
class AddressWriterTest {

    private final Vertx vertx = Vertx.vertx();
    private final Log log = new Log();
    private final AddressWriter writer = new AddressWriter(WalrusClient.over(vertx, log), 1);

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void waitingMessagesAreSentInOrderWhenTheTopicExists() {
        List<Future<Void>> written = write(0, 100);
        assertThat(log.entries).isEmpty();

        log.registered.complete(Reply.ok());
        written.addAll(write(100, 200));
        await(Future.all(written));

        assertThat(log.entries).hasSize(200).isSorted();
    }

    @Test
    void tooManyWaitingMessagesAreRefused() {
        List<Future<Void>> waiting = write(0, AddressWriter.WAITING_MAX);

        assertThatThrownBy(() -> await(writer.write("orders", TopicRecord.of(null, "one more"))))
                .hasMessageContaining("65,536 messages are already waiting");

        log.registered.complete(Reply.ok());
        await(Future.all(waiting));
        await(writer.write("orders", TopicRecord.of(null, "later")));
    }

    @Test
    void topicThatCouldNotBeCreatedIsTriedAgain() {
        Future<Void> first = writer.write("orders", TopicRecord.of(null, "first"));
        Promise<Reply> refused = log.registered;
        log.registered = Promise.promise();
        refused.complete(new Reply.Err(ErrorCode.BUSY, "later"));
        assertThatThrownBy(() -> await(first)).hasMessageContaining("BUSY");

        log.registered.complete(Reply.ok());
        await(writer.write("orders", TopicRecord.of(null, "second")));

        assertThat(log.entries).containsExactly("second");
    }

    private List<Future<Void>> write(int from, int to) {
        List<Future<Void>> written = new ArrayList<>();
        for (int i = from; i < to; i++) {
            written.add(writer.write("orders", TopicRecord.of(null, "%05d".formatted(i))));
        }
        return written;
    }

    /** Creates the topic when the test says so, and takes every entry. */
    private static final class Log implements CommandTransport {

        private final List<String> entries = Collections.synchronizedList(new ArrayList<>());
        private volatile Promise<Reply> registered = Promise.promise();

        @Override
        public Future<Reply> send(Command command) {
            if (command instanceof Command.Put put) {
                entries.add(put.payload().toString());
                return Future.succeededFuture(Reply.ok());
            }
            return registered.future();
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
