package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader's cursor after commits whose outcome is unknown. */
class UnknownCommitsTest {

    private enum Fault {
        NONE,
        LOST_REQUEST,
        LOST_REPLY,
        /** The request arrives just after the next one. */
        LATE_REQUEST
    }

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        vertx.close().await();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noSeriesOfFaultsLooksLikeAnotherClientsMove(boolean exists) {
        for (List<Fault> series : allSeries(5)) {
            var server = new Server(exists, series);
            ReaderCursor cursor = cursorOn(server);
            for (int offset = 1; offset <= 7; offset++) {
                cursor.delivered(new Place(1, offset));
                assertThat(isMoved(offset == 3 ? cursor.look() : cursor.commit()))
                        .as("%s", series)
                        .isFalse();
            }
            assertThat(server.offset).as("%s", series).isEqualTo(7);
        }
    }

    @Test
    void anotherClientsMoveIsKept() {
        var server = new Server(true, List.of(Fault.LOST_REPLY));
        ReaderCursor cursor = cursorOn(server);
        cursor.delivered(new Place(1, 5));
        cursor.commit();

        server.offset = 3;

        assertThat(isMoved(cursor.commit())).isTrue();
        assertThat(server.offset).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitOfALostPlaceDoesNotBlockLaterOnes(boolean wasStored) {
        var server = new Server(true, List.of(wasStored ? Fault.LOST_REPLY : Fault.LOST_REQUEST));
        ReaderCursor cursor = cursorOn(server);
        cursor.delivered(new Place(1, 5));
        cursor.commit();

        server.lostOffset = 5;
        cursor.delivered(new Place(1, 6));

        assertThat(cursor.commit().succeeded()).isTrue();
        assertThat(server.offset).isEqualTo(6);
    }

    @Test
    void checkDoesNotUndoACommit() {
        var server = new Server(true, List.of(Fault.LOST_REPLY));
        ReaderCursor cursor = cursorOn(server);
        cursor.delivered(new Place(1, 5));
        cursor.commit();

        assertThat(cursor.look().succeeded()).isTrue();
        assertThat(server.offset).isEqualTo(5);
    }

    @Test
    void unconfirmedEntriesAreTakenBackAfterALostReply() {
        var server = new Server(true, List.of(Fault.LOST_REPLY));
        ReaderCursor cursor = cursorOn(server);
        cursor.delivered(new Place(1, 5), Promise.<Void>promise().future());
        cursor.commitAtEnd(true);

        assertThat(cursor.commitAtEnd(false).succeeded()).isTrue();
        assertThat(server.offset).isZero();
    }

    @Test
    void checksDoNotQueueUpWhileTheServerIsSilent() {
        var server = new Server(true, List.of());
        ReaderCursor cursor = cursorOn(server);
        Promise<Void> answers = Promise.promise();
        server.answers = answers.future();
        int before = server.requestCount;

        cursor.look();
        cursor.look();
        answers.complete();

        assertThat(server.requestCount).isEqualTo(before + 1);
    }

    private ReaderCursor cursorOn(Server server) {
        var cursor = new ReaderCursor(new VerbClient(vertx, server), "t", "me");
        cursor.load().await();
        return cursor;
    }

    private static boolean isMoved(Future<Void> request) {
        return WalrusClientException.hasCode(request.cause(), ErrorCode.CURSOR_MOVED);
    }

    private static List<List<Fault>> allSeries(int length) {
        if (length == 0) {
            return List.of(List.of());
        }
        var all = new ArrayList<List<Fault>>();
        for (List<Fault> shorter : allSeries(length - 1)) {
            for (Fault last : Fault.values()) {
                var series = new ArrayList<>(shorter);
                series.add(last);
                all.add(series);
            }
        }
        return Collections.unmodifiableList(all);
    }

    /** Has one cursor in segment 1. Each request that moves it meets the next fault. */
    private static final class Server implements CommandTransport {
        private final Queue<Fault> faults;
        private final Queue<Command> late = new ArrayDeque<>();
        private boolean exists;
        long offset;
        long lostOffset = -1;
        int requestCount;
        Future<Void> answers = Future.succeededFuture();

        Server(boolean exists, List<Fault> faults) {
            this.exists = exists;
            this.faults = new ArrayDeque<>(faults);
        }

        @Override
        public Future<Reply> send(Command command) {
            requestCount++;
            boolean moves = command instanceof Command.Seek || command instanceof Command.Commit;
            Fault fault = moves && !faults.isEmpty() ? faults.remove() : Fault.NONE;
            Command overtaken = late.poll();
            Reply reply = new Reply.Err(ErrorCode.UNKNOWN, "no reply");
            switch (fault) {
                case NONE -> reply = execute(command);
                case LOST_REQUEST -> {}
                case LOST_REPLY -> execute(command);
                case LATE_REQUEST -> late.add(command);
            }
            if (overtaken != null) {
                execute(overtaken);
            }
            return answers.map(reply);
        }

        private Reply execute(Command command) {
            if (command instanceof Command.Seek seek) {
                if (seek.toOffset() == lostOffset) {
                    return new Reply.Err(ErrorCode.BAD_REQUEST, "no such place");
                }
                return exists && (offset == seek.offset() || offset == seek.toOffset())
                        ? store(seek.toOffset())
                        : new Reply.Err(ErrorCode.CURSOR_MOVED, "elsewhere");
            }
            if (command instanceof Command.Commit commit) {
                return commit.offset() >= offset
                        ? store(commit.offset())
                        : new Reply.Err(ErrorCode.CURSOR_BACK, "further on");
            }
            if (command instanceof Command.Cursors) {
                return new Reply.Json(
                        exists ? "{\"me\":{\"segment\":1,\"offset\":" + offset + "}}" : "{}");
            }
            return new Reply.Place(1, offset);
        }

        private Reply store(long next) {
            exists = true;
            offset = next;
            return Reply.ok();
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
