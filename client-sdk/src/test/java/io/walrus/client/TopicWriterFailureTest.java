package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A writer after one of its writes has failed. */
class TopicWriterFailureTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @Test
    void lingeringBatchIsNotSentAfterTheGap() {
        Promise<Reply> reply = Promise.promise();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx, (peer, request) -> reply.future().onSuccess(peer::reply));
        var options = new WalrusClientOptions().setAddresses(server.address()).setStoredOnce(false);
        TopicWriter writer =
                WalrusClient.create(vertx, options)
                        .writer("t", new TopicWriterOptions().setLingerMillis(Integer.MAX_VALUE));
        Future<Void> first = writer.write(Buffer.buffer("first"));
        writer.flush();
        Future<Void> second = writer.write(Buffer.buffer("second"));

        reply.complete(new Reply.Err(ErrorCode.STORAGE_FULL, "disk full"));

        assertThatThrownBy(() -> await(first)).hasMessageContaining("STORAGE_FULL");
        assertThatThrownBy(() -> await(writer.end())).hasMessageContaining("STORAGE_FULL");
        assertThat(second.failed()).isTrue();
        assertThat(server.received()).hasSize(1);
    }
}
