package io.walrus.client.connection;

import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.ReplyContents;
import io.walrus.client.connection.Reconnector.Endpoint;
import io.walrus.internal.NodeGreeting;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.TimeUnit;

/** Checks one node with HELLO, on a connection that carries nothing else. Event loop only. */
final class NodeProbe {

    /** A node that stalls for three seconds keeps its clients. */
    private static final int SILENT_MILLIS = 3_500;

    /** One round trip would usually miss the losses of a link. */
    private static final int THOROUGH_ROUND_TRIPS = 10;

    final Endpoint endpoint;
    final NodeRating rating = new NodeRating();

    private final TcpTransport connection;
    private final long timeoutMillisMin;
    private final Runnable whenRated;
    private boolean isChecking;

    NodeProbe(
            Endpoint endpoint,
            TcpTransport.Shared shared,
            WalrusClientOptions options,
            Runnable whenRated) {
        this.endpoint = endpoint;
        int patienceMillis = Math.min(SILENT_MILLIS, options.getRequestTimeoutMillis());
        // The timeout must also apply to the login, which precedes the first HELLO.
        var brief = new WalrusClientOptions(options).setRequestTimeoutMillis(patienceMillis);
        this.connection = TcpTransport.probeOf(endpoint, shared, brief);
        this.timeoutMillisMin = Math.min(patienceMillis, options.getConnectTimeoutMillis());
        this.whenRated = whenRated;
    }

    /** Starts a check, unless one is running. */
    void check(boolean isThorough) {
        if (!isChecking) {
            isChecking = true;
            ask(isThorough || rating.wasSlow() ? THOROUGH_ROUND_TRIPS : 1, 0);
        }
    }

    private void ask(int roundTrips, long longestMillis) {
        // Connecting and logging in say little about the link.
        boolean isTimed = connection.isConnected();
        long startNanos = System.nanoTime();
        connection
                .send(new Command.Hello())
                .onComplete(
                        answer -> {
                            long millis =
                                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                            if (!(answer.result() instanceof Reply.Json hello)) {
                                rating.onFailure(answer.failed() && millis >= timeoutMillisMin);
                                endCheck();
                            } else {
                                onHello(
                                        hello,
                                        roundTrips - 1,
                                        Math.max(longestMillis, isTimed ? millis : 0));
                            }
                        });
    }

    private void onHello(Reply hello, int roundTripsLeft, long longestMillis) {
        if (roundTripsLeft > 0 && longestMillis < NodeRating.SLOW_MILLIS) {
            ask(roundTripsLeft, longestMillis);
        } else {
            rating.onAnswer(NodeGreeting.in(ReplyContents.jsonOrEmpty(hello)), longestMillis);
            endCheck();
        }
    }

    private void endCheck() {
        isChecking = false;
        whenRated.run();
    }

    void close() {
        connection.closeNow();
    }
}
