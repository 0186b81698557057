package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.internal.CreateReply;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import java.util.Optional;

/** Creates a topic with its options, or applies them to the one that exists. */
final class NewTopics {
    private NewTopics() {}

    static Future<Void> run(
            WalrusClient client, String topic, int partitions, TopicOptions options) {
        var create =
                new RecordCommand.Create(
                        topic, partitions, 0, Optional.empty(), options.settings());
        return client.send(create)
                .compose(
                        reply -> {
                            if (CreateReply.needsSeparateRequests(reply)) {
                                return createUnlessExists(client, create)
                                        .compose(created -> configure(client, create));
                            }
                            Replies.accepted(create, reply);
                            return Future.succeededFuture();
                        });
    }

    private static Future<Void> createUnlessExists(
            WalrusClient client, RecordCommand.Create create) {
        if (create.partitions() == 1) {
            return client.register(create.topic());
        }
        return client.partitions(create.topic())
                .<Void>mapEmpty()
                .recover(
                        failure ->
                                WalrusClientException.hasCode(failure, ErrorCode.NO_TOPIC)
                                        ? client.setPartitions(create.topic(), create.partitions())
                                        : Future.failedFuture(failure));
    }

    private static Future<Void> configure(WalrusClient client, RecordCommand.Create create) {
        if (create.settings().isEmpty()) {
            return Future.succeededFuture();
        }
        var change = new ConfigCommand(create.topic(), create.settings());
        return client.send(change).map(reply -> Replies.accepted(change, reply)).mapEmpty();
    }
}
