package io.walrus.node.kafka.admin;

import io.walrus.node.kafka.api.KafkaServices;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/** Changes topics for Kafka clients. */
final class TopicChanges {

    private final KafkaServices services;

    TopicChanges(KafkaServices services) {
        this.services = services;
    }

    /** Returns the error to report if the topic does not exist afterwards. */
    CompletionStage<Errors> createOnDemand(String name) {
        var done = new CompletableFuture<Errors>();
        services.router().register(name, reply -> done.complete(Errors.LEADER_NOT_AVAILABLE));
        return done;
    }
}
