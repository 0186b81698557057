package io.walrus.client.bus;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.KeyedEntry;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Messages for a new address wait until its topic exists. */
class AddressWriterTest {

    private final Vertx vertx = Vertx.vertx();
    private final Log log = new Log();
    private final AtomicLong nanos = new AtomicLong();
    private final AddressWriter writer =
            new AddressWriter(WalrusClient.over(vertx, log), 1, nanos::get);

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
    void topicsOfShortLivedAddressesAreForgotten() {
        log.registered.complete(Reply.ok());
        TopicRecord message = TopicRecord.of(null, "x");
        for (int i = 0; i <= AddressWriter.TOPICS_MAX; i++) {
            await(writer.write("topic-" + i, message));
        }
        log.registered = Promise.promise();
        log.registered.complete(new Reply.Err(ErrorCode.BUSY, "asked again"));

        await(writer.write("topic-" + AddressWriter.TOPICS_MAX, message));
        assertThatThrownBy(() -> await(writer.write("topic-0", message)))
                .hasMessageContaining("asked again");
    }

    @Test
    void topicThatCouldNotBeCreatedIsTriedAgain() {
        Future<Void> first = writer.write("orders", TopicRecord.of(null, "first"));
        log.registered.complete(new Reply.Err(ErrorCode.BUSY, "later"));
        assertThatThrownBy(() -> await(first)).hasMessageContaining("BUSY");
        log.registered = Promise.promise();

        log.registered.complete(Reply.ok());
        await(writer.write("orders", TopicRecord.of(null, "second")));

        assertThat(log.entries).containsExactly("second");
    }

    @Test
    void recordKeyIsWrittenOnlyAfterANodeReportsRecords() {
        log.registered.complete(Reply.ok());
        TopicRecord message = keyed("two eggs");

        await(writer.write("orders", message));
        log.hello = "{\"records\":false,\"frame_bytes_max\":1024}";
        nanos.addAndGet(RecordKeys.RECHECK_NANOS);
        await(writer.write("orders", message));
        assertThat(log.entries).hasSize(2).containsOnly(message.payload().toString());
        assertThat(log.records).isEmpty();

        log.hello = "{\"records\":true,\"frame_bytes_max\":1024}";
        nanos.addAndGet(RecordKeys.RECHECK_NANOS);
        Awaitility.await()
                .until(
                        () -> {
                            await(writer.write("orders", message));
                            return !log.records.isEmpty();
                        });
        assertThat(log.records).containsExactly(message);
    }

    @Test
    void messageNearTheFrameLimitKeepsOnlyItsEnvelopeKey() {
        log.registered.complete(Reply.ok());
        log.hello = "{\"records\":true,\"frame_bytes_max\":1024}";
        TopicRecord large = keyed("x".repeat(950));

        await(writer.write("orders", large));

        assertThat(log.entries).containsExactly(large.payload().toString());
    }

    @Test
    void recordKeyDoesNotPushAMessageOverTheClientsDefaultLimit() {
        log.registered.complete(Reply.ok());
        log.hello = "{\"records\":true,\"frame_bytes_max\":8000000}";

        await(writer.write("orders", keyed("x".repeat(FrameParser.FRAME_BYTES_MAX - 100))));
        assertThat(log.records).isEmpty();

        await(writer.write("orders", keyed("x".repeat(2 * FrameParser.FRAME_BYTES_MAX))));
        assertThat(log.records).hasSize(1);
    }

    @Test
    void readersOfValuesStillFindTheKey() {
        TopicRecord message = keyed("two eggs");

        assertThat(message.key()).hasToString("order-17");
        assertThat(KeyedEntry.read(message.payload()))
                .contains(new KeyedEntry("order-17", Buffer.buffer("two eggs")));
    }

    private static TopicRecord keyed(String body) {
        MultiMap headers = MultiMap.caseInsensitiveMultiMap().add(BusEntry.KEY, "order-17");
        return new BusEntry("string", BusEntry.Target.WORKER, headers, Buffer.buffer(body))
                .toRecord(TopicRecord.NO_TIME);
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
        private final List<TopicRecord> records = Collections.synchronizedList(new ArrayList<>());
        private volatile String hello = "{\"frame_bytes_max\":1024}";
        private volatile Promise<Reply> registered = Promise.promise();

        @Override
        public Future<Reply> send(Command command) {
            if (command instanceof Command.Put put) {
                entries.add(put.payload().toString());
                return Future.succeededFuture(Reply.ok());
            }
            if (command instanceof RecordCommand.Append append) {
                append.entries().forEach(entry -> records.add(RecordFormat.decode(entry)));
                return Future.succeededFuture(new Reply.Place(1, 0));
            }
            return command instanceof Command.Hello
                    ? Future.succeededFuture(new Reply.Json(hello))
                    : registered.future();
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
