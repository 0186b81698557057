package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.ViewChange;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who asks for the next entry while a rollover waits for a cluster that does not answer. */
class UnavailableCursorTest {

    private static final int RPC_MILLIS = 1_000;
    private static final Reply ENTRY = new Reply.OkPayload(Buffer.buffer("a"));

    @TempDir private Path dir;

    private final List<Reply> told = new ArrayList<>();
    private OneRouter node;
    private FakeMetadata metadata;
    private DataPlane dataPlane;
    private long nowNanos;

    @BeforeEach
    void theClusterIsAwayWhenTheTopicIsRolledOver() {
        node = new OneRouter(dir, RPC_MILLIS, () -> nowNanos);
        node.startWith("events", 1);
        metadata = node.metadata;
        dataPlane = node.dataPlane;
        dataPlane.append(
                "events",
                AppendRequest.of(List.of(ByteBuffer.wrap(new byte[] {'a'}))),
                (count, stored) -> {});
        metadata.way(FakeMetadata.Way.REQUEST_LOST);
        ask(new Command.Roll("events"), false);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void ask(Command.OnTopic command, boolean isForwarded) {
        node.plane.router().ask(command, isForwarded, () -> true, told::add);
    }

    private void get(boolean isForwarded) {
        told.clear();
        ask(new Command.Get("events"), isForwarded);
    }

    private void assertRefused(ErrorCode code) {
        assertThat(told).hasSize(1);
        assertThat(told.get(0)).isInstanceOf(Reply.Err.class);
        assertThat(((Reply.Err) told.get(0)).code()).isEqualTo(code);
    }

    private void theClusterAnswersAgain() {
        metadata.way(FakeMetadata.Way.GOOD);
        node.maintenance.tick();
        node.maintenance.onChange(ViewChange.whole(metadata.view()));
    }

    @Test
    void unconfirmedRolloverIsAnsweredAsUnknown() {
        assertRefused(ErrorCode.UNKNOWN);
        assertThat(((Reply.Err) told.get(0)).message()).contains("segment 1 of events", "STATE");
    }

    @Test
    void aGetIsRefusedWhenItsTimeIsUp() {
        get(false);
        node.maintenance.tick();
        assertThat(told).isEmpty();
        nowNanos += TimeUnit.MILLISECONDS.toNanos(RPC_MILLIS);
        node.maintenance.tick();
        assertRefused(ErrorCode.NO_LEADER);
    }

    @Test
    void aGetIsServedAsSoonAsTheClusterAnswersAgain() {
        get(false);
        theClusterAnswersAgain();
        assertThat(told).containsExactly(ENTRY);
    }

    @Test
    void aGetOfAnotherNodeGoesBackAtOnceAndHoldsUpNothingBehindIt() {
        get(true);
        assertRefused(ErrorCode.NO_LEADER);
    }

    @Test
    void aWaitWhoseAnswerIsNotKnownIsRefusedAfterItsTime() {
        told.clear();
        ask(new Command.Wait("events", 0, 0, 10), false);
        nowNanos += TimeUnit.MILLISECONDS.toNanos(10);
        node.maintenance.tick();
        assertThat(told).isEmpty();

        nowNanos += TimeUnit.MILLISECONDS.toNanos(RPC_MILLIS + 3_000);
        node.maintenance.tick();
        assertRefused(ErrorCode.NO_LEADER);
    }

    @Test
    void aWaitWhoseClientHangsUpMakesRoomForOthersBeforeItsTimeIsUp() {
        told.clear();
        var isConnected = new AtomicBoolean(true);
        var wait = new Command.Wait("events", 0, 0, 60_000);
        for (int i = 0; i < 20_000; i++) {
            node.plane.router().ask(wait, false, isConnected::get, gone -> {});
        }
        ask(wait, false);
        assertRefused(ErrorCode.BUSY);
        isConnected.set(false);
        node.maintenance.tick();
        told.clear();
        ask(wait, false);
        assertThat(told).isEmpty();
    }

    @Test
    void waitingGetIsToldThatItsTopicWasDeleted() {
        get(false);
        long id = metadata.view().topic("events").orElseThrow().id();
        metadata.apply(new DeleteTopic("events", id));
        node.maintenance.onChange(ViewChange.whole(metadata.view()));
        assertRefused(ErrorCode.NO_TOPIC);
    }
}
