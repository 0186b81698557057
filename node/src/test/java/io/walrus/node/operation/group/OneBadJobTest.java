package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.node.adapter.verb.GroupRequests;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.testing.Effort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One job ends every consumer that runs it. Whatever a seed makes of the limit, the partitions, the
 * consumers, the delays and the failovers, the coordinators bury that job and no other.
 */
final class OneBadJobTest {

    private static final int HOLD_MILLIS = 3_000;
    private static final int FETCH_WAIT_MILLIS = 500;
    private static final int POLL_MILLIS = 40;
    private static final int RUN_SECONDS_MAX = 2_000;

    private record Job(String partition, long offset) {}

    private record Delivery(Job job, Receipt receipt) {}

    private final OneGroup group = new OneGroup();
    private final Set<Job> done = new HashSet<>();
    private final Random random = new Random();
    private List<String> partitions = List.of();
    private Job bad = new Job("", 0);
    private int jobMillisMax;
    private int badDeliveries;
    private int closingSessions;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Effort.of(60, 600));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void onlyTheBadJobBecomesADeadLetter(long seed) {
        // Close seeds would start with the same choices.
        random.setSeed(new Random(seed).nextLong());
        int limit = oneOf(2, 2, 2, 3, 3, 4, 5, 10);
        group.set(limit);
        partitions = group.growTo(oneOf(1, 2, 9, 17));
        int jobsEach = 1 + random.nextInt(100 / partitions.size());
        for (String partition : partitions) {
            group.segment(group.topic(partition), 1)
                    .addAll(Collections.nCopies(jobsEach, Buffer.buffer("job")));
        }
        bad = new Job(anyPartition(), random.nextInt(jobsEach));
        jobMillisMax = oneOf(1, 100, 2_000, 2_000);
        int latencyMillisMax = oneOf(0, 3, 30);
        group.reportMillis = partition -> random.nextInt(latencyMillisMax + 1);
        int failoverPercent = oneOf(0, 20, 100);
        for (int count = oneOf(1, 1, 3); count > 0; count--) {
            new Consumer(random.nextBoolean(), oneOf(1, 2, 10, 200, 200)).start();
        }

        int goodJobs = jobsEach * partitions.size() - 1;
        for (int second = 0; done.size() + deadLetters() <= goodJobs; second++) {
            assertThat(second).as("seconds until all jobs have ended").isLessThan(RUN_SECONDS_MAX);
            group.pass(1_000);
            // Only the coordinator that was told knows that a share consumer is closing.
            if (random.nextInt(100) < failoverPercent && closingSessions == 0) {
                group.roll(group.ownOf(anyPartition()), 1);
            }
        }

        assertThat(deadLetters()).isOne();
        assertThat(done).hasSize(goodJobs).doesNotContain(bad);
        assertThat(badDeliveries).isEqualTo(limit);
    }

    private int oneOf(int... values) {
        return values[random.nextInt(values.length)];
    }

    private String anyPartition() {
        return partitions.get(random.nextInt(partitions.size()));
    }

    private long deadLetters() {
        long count = 0;
        for (String partition : partitions) {
            Reply reply = group.send(new GroupCommand.State(partition, "g")).getNow(Reply.ok());
            if (reply instanceof Reply.Json report) {
                count += new JsonObject(report.text()).getLong("dead_letters");
            }
        }
        return count;
    }

    /**
     * One process. A native worker asks one partition at a time, and its holds expire after a
     * crash. A share consumer asks several at once, and each partition notices on its own that it
     * has gone.
     */
    private final class Consumer {
        private final boolean isShare;
        private final int concurrency;
        private final List<Delivery> held = new ArrayList<>();
        private final Set<String> closed = new HashSet<>();
        private int asked;
        private boolean hasCrashed;

        Consumer(boolean isShare, int concurrency) {
            this.isShare = isShare;
            this.concurrency = concurrency;
        }

        void start() {
            for (int i = 0; i < (isShare ? 3 : 1); i++) {
                poll();
            }
        }

        private void poll() {
            int room = Math.min(concurrency - held.size() - asked, isShare ? 50 : concurrency);
            String partition = anyPartition();
            if (hasCrashed && (!isShare || closed.size() == partitions.size())) {
                return;
            }
            if (room == 0 || closed.contains(partition)) {
                group.scheduler.schedule(POLL_MILLIS, this::poll);
                return;
            }
            var take = new GroupCommand.Take(partition, "g", room, 1 << 20, HOLD_MILLIS, 0);
            asked += room;
            var _ =
                    group.send(new GroupCommand.TakeRecords(take))
                            .thenAccept(reply -> onReply(partition, room, reply));
        }

        private void onReply(String partition, int room, Reply reply) {
            asked -= room;
            if (reply instanceof Reply.Entries some && closed.contains(partition)) {
                List<Receipt> unsent = GroupRequests.unhandled(some.entries());
                send(new GroupCommand.GiveBack(partition, "g", 0, unsent));
            } else if (reply instanceof Reply.Entries some) {
                for (Buffer entry : some.entries()) {
                    Receipt receipt = Receipt.of(entry);
                    var delivery = new Delivery(new Job(partition, receipt.offset()), receipt);
                    badDeliveries += delivery.job().equals(bad) ? 1 : 0;
                    held.add(delivery);
                    group.scheduler.schedule(1 + random.nextInt(jobMillisMax), () -> end(delivery));
                }
            }
            group.scheduler.schedule(reply instanceof Reply.Entries ? 1 : POLL_MILLIS, this::poll);
        }

        private void end(Delivery delivery) {
            if (hasCrashed) {
                return;
            }
            if (delivery.job().equals(bad)) {
                hasCrashed = true;
                for (String partition : isShare ? partitions : List.<String>of()) {
                    closingSessions++;
                    group.scheduler.schedule(
                            random.nextInt(FETCH_WAIT_MILLIS), () -> close(partition));
                }
                group.scheduler.schedule(random.nextInt(2 * HOLD_MILLIS), this::restart);
                return;
            }
            held.remove(delivery);
            done.add(delivery.job());
            String partition = delivery.job().partition();
            send(new GroupCommand.Acknowledge(partition, "g", List.of(delivery.receipt())));
        }

        private void restart() {
            new Consumer(isShare, concurrency).start();
        }

        private void close(String partition) {
            closingSessions--;
            closed.add(partition);
            List<Receipt> receipts =
                    held.stream()
                            .filter(one -> one.job().partition().equals(partition))
                            .map(one -> one.receipt().because(Suspects.INTERRUPTED))
                            .toList();
            if (!receipts.isEmpty()) {
                send(new GroupCommand.GiveBack(partition, "g", 0, receipts));
            }
        }

        private void send(GroupCommand command) {
            assertThat(group.ask(command)).isNotInstanceOf(Reply.Err.class);
        }
    }
}
