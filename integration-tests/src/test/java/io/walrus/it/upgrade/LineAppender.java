package io.walrus.it.upgrade;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A program that appends each line of its input, stored once, by whatever version of the client is
 * on its class path. It answers each with {@code LINE SEGMENT OFFSET}, {@code LINE REFUSED why} if
 * it is stored nowhere, or {@code LINE UNKNOWN why}.
 *
 * <p>The command line would not do: it sends nothing again whose reply is lost.
 */
final class LineAppender {

    private LineAppender() {}

    /**
     * Takes the nodes' addresses, split by commas, the topic, how long the client tries, and a
     * token that may be empty.
     */
    public static void main(String[] args) throws IOException {
        Vertx vertx = Vertx.vertx();
        var options =
                new WalrusClientOptions()
                        .setAddresses(List.of(args[0].split(",")))
                        .setRequestTimeoutMillis(Integer.parseInt(args[2]));
        WalrusClient client =
                WalrusClient.create(vertx, args[3].isEmpty() ? options : options.setToken(args[3]));
        var answers = new ArrayList<Future<Place>>();
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String value = line;
            answers.add(
                    client.append(args[1], Buffer.buffer(value))
                            .onComplete(answer -> tell(value, answer)));
        }
        Future.join(answers).onComplete(all -> vertx.close());
    }

    private static void tell(String value, AsyncResult<Place> answer) {
        if (answer.succeeded()) {
            Place place = answer.result();
            System.out.println(value + " " + place.segment() + " " + place.offset());
        } else {
            boolean isNowhere =
                    answer.cause() instanceof WalrusClientException known
                            && !known.mayHaveHappened();
            System.out.println(
                    value + (isNowhere ? " REFUSED " : " UNKNOWN ") + answer.cause().getMessage());
        }
    }
}
