package io.walrus.it.example;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;

public final class Mailer {
    public static void main(String[] args) {
        var options = new WalrusClientOptions().setAddresses("127.0.0.1:8080");
        WalrusClient client = WalrusClient.create(Vertx.vertx(), options);
        TopicGroup mailers = client.group("signups", "mailers");

        client.register("signups")
                .compose(ok -> client.put("signups", Buffer.buffer("ada@example.com")))
                .compose(ok -> mailers.create(new TopicGroupOptions()))
                .onSuccess(ok -> mailers.work(new GroupWorkerOptions(), Mailer::send))
                .onFailure(Throwable::printStackTrace);
    }

    // A successful future acknowledges the entry. After a failure, it is redelivered.
    private static Future<Void> send(TakenEntry signup) {
        System.out.println("Welcome, " + signup.payload());
        return Future.succeededFuture();
    }
}
