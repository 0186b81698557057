package io.walrus.wal.proof;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Backend;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.SimulatedWal;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.WalOptions;
import io.walrus.wal.catalog.CatalogScan;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.proof.TopicModel.Presence;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One seed, one life of a log: random calls and random trouble, and after each restart everything
 * is compared with what was promised. A promise that is broken comes out as an {@link
 * AssertionError} that ends with the story so far.
 */
public final class Simulation {

    private static final int OPEN_ATTEMPTS_MAX = 6;

    /** Of so many lives one is with files that are made ahead. */
    private static final int BIG_FILES_EVERY = 10;

    private static final int BURST_BYTES = 180_000;

    /** Half of the flipped bits are among this many of the newest bytes of their file. */
    private static final int NEWEST_BYTES = 200;

    private static final DiskCall[] CALLS_THAT_FAIL = {
        DiskCall.WRITE, DiskCall.WRITE, DiskCall.FORCE, DiskCall.FORCE, DiskCall.FORCE,
        DiskCall.CREATE, DiskCall.RENAME, DiskCall.TRUNCATE, DiskCall.MAP, DiskCall.SYNC_DIRECTORY,
        DiskCall.DELETE, DiskCall.READ, DiskCall.OPEN,
    };

    private final BiFunction<WalOptions, SimulatedDisk, Wal> opener;
    private final Random random;
    private final Setting setting;
    private final List<TopicModel> topics = new ArrayList<>();
    private final List<Supplier<String>> story = new ArrayList<>();
    private final Deque<Integer> openingCuts = new ArrayDeque<>();
    private SimulatedDisk disk;
    private Wal wal;

    /** The log said so: no ack any more until it is opened again. */
    private boolean failed;

    /** The disk was told to misbehave since the log was opened. */
    private boolean faulty;

    private boolean full;

    /** Whether the disk keeps the assumption that each sector is written whole or not at all. */
    private final boolean keepsSectorsWhole;

    private final boolean isCloudVolume;
    private int burstsSyncedInPlace;

    /** The file in which a bit has flipped since the last opening. */
    private @Nullable Path flipped;

    /** The files whose two copies of everything would not survive a second flipped bit. */
    private final Set<Path> worn = new HashSet<>();

    private Optional<LossMark.Loss> unclearedLoss = Optional.empty();
    private long lastLossId;

    private int sharedAbove = Integer.MAX_VALUE;
    private boolean usesDirectIo;

    public Simulation(long seed, BiFunction<WalOptions, SimulatedDisk, Wal> opener) {
        this(new Random(seed * 0x9e3779b97f4a7c15L), seed, opener);
    }

    private Simulation(
            Random random, long seed, BiFunction<WalOptions, SimulatedDisk, Wal> opener) {
        this(
                random,
                seed % BIG_FILES_EVERY == 0
                        ? Setting.of(random).withBigFiles()
                        : Setting.of(random),
                opener);
    }

    private Simulation(
            Random random, Setting setting, BiFunction<WalOptions, SimulatedDisk, Wal> opener) {
        this.opener = opener;
        this.random = random;
        this.setting = setting;
        for (int i = 0; i < setting.topics(); i++) {
            topics.add(new TopicModel("topic-" + i, i));
        }
        keepsSectorsWhole = random.nextInt(4) > 0;
        isCloudVolume = setting.eachIsDurable() && random.nextInt(3) == 0;
        disk = prepared(new SimulatedDisk(random.nextLong()));
    }

    private SimulatedDisk prepared(SimulatedDisk next) {
        next.anonymizeLocks();
        if (keepsSectorsWhole) {
            next.keepSectorsWhole();
        }
        if (isCloudVolume) {
            next.beCloudVolume();
        }
        return next;
    }

    /** Returns how many bursts were acknowledged although the journal did not have all of them. */
    public int burstsSyncedInPlace() {
        return burstsSyncedInPlace;
    }

    /** Makes topics start in shared files if there are more than this many. */
    public void shareFilesAbove(int count) {
        sharedAbove = count;
    }

    public void useDirectIo() {
        usesDirectIo = true;
    }

    private void configureSharing() {
        wal.shareFilesAbove(sharedAbove);
        if (usesDirectIo) {
            wal.useDirectIo();
        }
    }

    /** The same short life each time, whose power goes in the middle of one certain call. */
    public static final class Script {

        private final Simulation simulation;

        public Script(
                FsyncPolicy policy,
                Backend backend,
                long seed,
                BiFunction<WalOptions, SimulatedDisk, Wal> opener) {
            simulation =
                    new Simulation(new Random(seed), Setting.scripted(policy, backend), opener);
        }

        public Script usingDirectIo() {
            simulation.useDirectIo();
            return this;
        }

        /** Makes all topics start in shared files. */
        public Script sharingFiles() {
            simulation.shareFilesAbove(0);
            return this;
        }

        /**
         * Lives, loses its power in the middle of call number {@code calls}, then again in the
         * middle of so many calls of each opening; or only the process dies.
         *
         * @return false if the life was over before
         */
        public boolean cutAfter(int calls, boolean machineToo, List<Integer> openingCalls) {
            return simulation.told(
                    () ->
                            simulation.script(
                                    calls, machineToo ? Crash.POWER : Crash.PROCESS, openingCalls));
        }
    }

    private boolean script(int calls, Crash crash, List<Integer> openingCalls) {
        disk.cutPowerAfter(calls);
        try {
            wal = opener.apply(setting.options(), disk);
            configureSharing();
            complete("opened");
            scriptedSteps();
        } catch (WalException refused) {
            assertThat(disk.isOff()).as("opening: %s", refused.getMessage()).isTrue();
        }
        boolean cut = disk.isOff();
        openingCuts.addAll(openingCalls);
        complete("crash: " + crash);
        crashDisk(crash);
        open(crash);
        for (TopicModel topic : topics) {
            if (!topic.sealed && !topic.stopped && topic.damaged.isEmpty()) {
                append(topic, 1);
            }
        }
        crashDisk(Crash.POWER);
        open(Crash.POWER);
        lastClose();
        return cut;
    }

    private void scriptedSteps() {
        TopicModel first = topics.get(0);
        TopicModel second = topics.get(1);
        TopicModel third = topics.get(2);
        List<Runnable> steps =
                List.of(
                        () -> create(first),
                        () -> append(first, 1),
                        () -> append(first, 3),
                        () -> readNext(first),
                        () -> append(second, 2),
                        () -> seal(second),
                        () -> appendSized(third, 14_000),
                        () -> appendSized(third, 9_000),
                        this::sync,
                        () -> append(first, 1),
                        () -> truncate(first),
                        () -> delete(third),
                        () -> append(third, 2),
                        () -> move(first, "other", first.cursors.get("other"), first.start, false),
                        () -> attempt("close", null, wal::close));
        for (Runnable step : steps) {
            if (!disk.isOff()) {
                step.run();
            }
        }
    }

    private void appendSized(TopicModel topic, int size) {
        appendAll(topic, List.of(topic.nextPayload(size)));
    }

    public void run() {
        told(
                () -> {
                    live();
                    return true;
                });
    }

    private void live() {
        open(Crash.NONE);
        for (int step = 0; step < setting.steps(); step++) {
            step();
            if (disk.isOff()) {
                complete("the power is gone");
                restart(random.nextBoolean() ? Crash.POWER : Crash.PROCESS);
            }
        }
        restart(Crash.values()[random.nextInt(3)]);
        lastClose();
    }

    /** A fault that opening did not meet may have struck a thread in the background before. */
    private void lastClose() {
        attempt("last close", null, wal::close);
        assertThat(disk.openPaths()).as("files open after close").isEmpty();
        assertThat(disk.writtenIntoHoles()).as("holes written through a mapping").isEmpty();
    }

    private boolean told(BooleanSupplier life) {
        try {
            return life.getAsBoolean();
        } catch (RuntimeException | AssertionError broken) {
            throw new AssertionError(broken.getMessage() + "\n  " + story(), broken);
        }
    }

    /** Returns the setting, and then a line for each call with its result. */
    public String story() {
        return setting
                + "\n  "
                + story.stream().map(Supplier::get).collect(Collectors.joining("\n  "));
    }

    private void complete(String what) {
        story.add(() -> what);
    }

    // ---- one step

    private void step() {
        TopicModel topic = anyTopic();
        int dice = random.nextInt(100);
        if (dice < 8 && isCloudVolume) {
            burst(topic);
        } else if (dice < 34) {
            append(topic, 1);
        } else if (dice < 42) {
            append(topic, 2 + random.nextInt(6));
        } else if (dice < 46) {
            appendAsync(topic);
        } else if (dice < 57) {
            readNext(topic);
        } else if (dice < 61) {
            readBatch(topic);
        } else if (dice < 65) {
            readAt(topic);
        } else if (dice < 66) {
            flipBit();
        } else if (dice < 71) {
            moveCursor(topic);
        } else if (dice < 78) {
            administer(topic, dice);
        } else if (dice < 81) {
            sync();
        } else if (dice < 92) {
            trouble(topic, dice);
        } else {
            restart(dice < 94 ? Crash.NONE : dice < 96 ? Crash.PROCESS : Crash.POWER);
        }
    }

    private void administer(TopicModel topic, int dice) {
        switch (dice) {
            case 71, 72 -> create(topic);
            case 73, 74 -> truncate(topic);
            case 75 -> seal(topic);
            case 76 -> delete(topic);
            default -> setting.clock().turn(Duration.ofMinutes(random.nextInt(120) - 60));
        }
    }

    private void trouble(TopicModel topic, int dice) {
        switch (dice) {
            case 81, 82, 83 -> {
                complete("some write-back");
                disk.writeBackSome(random);
            }
            case 84, 85 -> fillUp(topic);
            case 86, 87 -> {
                DiskCall call = CALLS_THAT_FAIL[random.nextInt(CALLS_THAT_FAIL.length)];
                complete("a failing " + call);
                faulty = true;
                disk.failOnce(call, random.nextInt(4));
                if (call == DiskCall.FORCE && random.nextInt(3) == 0) {
                    complete("a crash will follow before that failure is recorded");
                    disk.cutPowerAfterFault(0);
                }
            }
            case 88, 89, 90 -> {
                int calls = random.nextInt(25);
                complete("power cut in " + calls + " calls");
                disk.cutPowerAfter(calls);
            }
            default -> flipBit();
        }
    }

    // ---- appends

    private List<byte[]> payloads(TopicModel topic, int count) {
        var payloads = new ArrayList<byte[]>();
        for (int i = 0; i < count; i++) {
            int size =
                    switch (random.nextInt(20)) {
                        case 0 -> 0;
                        case 1 -> 1 + random.nextInt(20);
                        case 2, 3 -> 500 + random.nextInt(3000);
                        case 4 -> random.nextInt(12) == 0 ? 90_000 : 9_000;
                        case 5, 6, 7 -> setting.hasBigFiles() ? 9_000 : 100;
                        case 8 -> setting.hasBigFiles() && random.nextInt(4) == 0 ? 270_000 : 100;
                        default -> 24 + random.nextInt(200);
                    };
            payloads.add(topic.nextPayload(size));
        }
        return payloads;
    }

    private void append(TopicModel topic, int count) {
        appendAll(topic, payloads(topic, count));
    }

    private void appendAll(TopicModel topic, List<byte[]> payloads) {
        int count = payloads.size();
        try {
            long first =
                    count == 1
                            ? wal.append(topic.name, payloads.get(0))
                            : wal.appendBatch(
                                    topic.name, payloads.stream().map(ByteBuffer::wrap).toList());
            complete("append " + count + " to " + topic.name + " at " + first);
            acked(topic, first, payloads, failed);
        } catch (WalException refused) {
            refused("append " + count, topic, payloads, refused);
        }
    }

    private record Flight(
            TopicModel topic, List<byte[]> payloads, CompletableFuture<Long> answer) {}

    /** Several in flight at once; they complete in order. */
    private void appendAsync(TopicModel topic) {
        var flights = new ArrayList<Flight>();
        // The log may fail in the background after an ack that is looked at later.
        boolean failedBefore = failed;
        for (int i = 1 + random.nextInt(8); i > 0; i--) {
            flights.add(send(topic, payloads(topic, 1 + random.nextInt(2)), i % 2 != 0));
        }
        await(flights, failedBefore);
    }

    /**
     * Fills a commit group with enough bytes for a sync in place, and adds small appends and a
     * cursor move, which need the journal.
     */
    private void burst(TopicModel busiest) {
        var flights = new ArrayList<Flight>();
        boolean failedBefore = failed;
        // The smaller ones fit into a shared log.
        int size = random.nextBoolean() ? 15_000 : 50_000;
        for (int bytes = 0; bytes < BURST_BYTES; bytes += size) {
            TopicModel topic = size > 15_000 && random.nextInt(4) > 0 ? busiest : anyTopic();
            flights.add(send(topic, List.of(topic.nextPayload(size)), false));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            TopicModel topic = anyTopic();
            flights.add(send(topic, payloads(topic, 1), false));
        }
        if (random.nextInt(4) == 0) {
            complete("power cut during a burst");
            disk.cutPowerAfter(random.nextInt(25));
        }
        moveCursor(busiest);
        await(flights, failedBefore);
        Flight large = flights.get(1);
        if (!large.answer.isCompletedExceptionally() && !isInJournal(large.payloads.get(0))) {
            burstsSyncedInPlace++;
        }
    }

    private TopicModel anyTopic() {
        return topics.get(random.nextInt(topics.size()));
    }

    private boolean isInJournal(byte[] payload) {
        return disk.files(path -> LogPaths.isBelow(path, LogLayout.JOURNAL)).values().stream()
                .anyMatch(bytes -> Payloads.isIn(bytes, payload));
    }

    private Flight send(TopicModel topic, List<byte[]> payloads, boolean triesAtOnce) {
        List<ByteBuffer> buffers = payloads.stream().map(ByteBuffer::wrap).toList();
        try {
            CompletionStage<Long> answer =
                    triesAtOnce
                            ? wal.tryAppendBatchAsync(topic.name, buffers, Instant.EPOCH)
                                    .orElseGet(() -> wal.appendBatchAsync(topic.name, buffers))
                            : wal.appendBatchAsync(topic.name, buffers);
            return new Flight(topic, payloads, answer.toCompletableFuture());
        } catch (WalException refused) {
            return new Flight(topic, payloads, CompletableFuture.failedFuture(refused));
        }
    }

    private void await(List<Flight> flights, boolean failedBefore) {
        for (Flight flight : flights) {
            TopicModel topic = flight.topic;
            try {
                long first = flight.answer.join();
                complete("async append to " + topic.name + " at " + first);
                acked(topic, first, flight.payloads, failedBefore);
            } catch (CompletionException refused) {
                refused("async append", topic, flight.payloads, (WalException) refused.getCause());
            }
        }
    }

    private void acked(TopicModel topic, long first, List<byte[]> payloads, boolean failedBefore) {
        if (disk.isOff()) {
            unknown(topic, payloads);
            return;
        }
        assertThat(failedBefore).as("FailedSyncIsFinal: an ack in a failed log").isFalse();
        assertThat(topic.sealed).as("SealedIsFrozen: an append to " + topic.name).isFalse();
        topic.acked(first, payloads);
        if (setting.eachIsDurable()) {
            topic.durable();
        }
    }

    private void refused(
            String what, TopicModel topic, List<byte[]> payloads, WalException refused) {
        explain(what, topic, refused);
        if (refused.mayHaveHappened()) {
            unknown(topic, payloads);
        } else if (topic.presence == Presence.ABSENT) {
            topic.presence = Presence.MAYBE;
        }
    }

    /** Refused so, or told by a process whose last moment on the disk was over. */
    private static void unknown(TopicModel topic, List<byte[]> payloads) {
        topic.unknown.add(payloads);
        if (topic.presence == Presence.ABSENT) {
            topic.presence = Presence.MAYBE;
        }
    }

    // ---- reads

    private void readAt(TopicModel topic) {
        if (topic.presence != Presence.PRESENT || topic.start == topic.end()) {
            return;
        }
        long from = topic.start + random.nextInt((int) (topic.end() - topic.start));
        try {
            long offset = from;
            if (disk.isOff()) {
                return;
            }
            for (Entry entry : wal.readAt(topic.name, from, 1 + random.nextInt(5_000))) {
                assertThat(entry.offset()).as("OffsetsAreDense").isEqualTo(offset);
                topic.requireEntry(offset++, entry.bytes(), "readAt");
            }
            assertThat(offset).as("entries read of " + topic.name).isGreaterThan(from);
        } catch (WalException refused) {
            explain("readAt " + from, topic, refused);
            if (refused.kind() == Kind.DAMAGED) {
                topic.requireDamageAllowed(from, refused);
                topic.damaged.set((int) from);
            }
        }
    }

    private void readNext(TopicModel topic) {
        boolean checkpoint = random.nextInt(4) > 0;
        consume(
                topic,
                checkpoint,
                () -> wal.readNext(topic.name, checkpoint).stream().toList(),
                1,
                "readNext");
    }

    private void readBatch(TopicModel topic) {
        boolean checkpoint = random.nextInt(4) > 0;
        int bytes = 1 + random.nextInt(3_000);
        consume(
                topic,
                checkpoint,
                () -> wal.readBatch(topic.name, bytes, checkpoint),
                2_000,
                "readBatch");
    }

    private interface Reads {
        List<Entry> entries();
    }

    private void consume(
            TopicModel topic, boolean checkpoint, Reads reads, int countMax, String what) {
        if (topic.presence != Presence.PRESENT) {
            return;
        }
        CursorModel cursor = topic.cursors.get("");
        long from = Math.max(cursor.value, topic.start);
        try {
            List<Entry> entries = reads.entries();
            complete(what + " of " + topic.name + " at " + from + ": " + entries.size());
            if (disk.isOff()) {
                attemptedTo(cursor, from, topic.end());
                return;
            }
            assertThat(entries.size()).isLessThanOrEqualTo(countMax);
            assertThat(entries.isEmpty())
                    .as("%s of %s: cursor %d, end %d", what, topic.name, from, topic.end())
                    .isEqualTo(from == topic.end());
            long offset = from;
            for (Entry entry : entries) {
                assertThat(entry.offset()).as("DeliveredOnce, in order").isEqualTo(offset);
                topic.requireEntry(offset++, entry.bytes(), what);
            }
            if (checkpoint && from < offset) {
                moved(cursor, offset, topic.start);
            }
        } catch (WalException refused) {
            explain(what + " at " + from, topic, refused);
            if (refused.kind() == Kind.DAMAGED) {
                topic.requireDamageAllowed(from, refused);
                topic.damaged.set((int) from);
                move(topic, "", cursor, from + 1, true);
            } else if (checkpoint) {
                attemptedTo(cursor, from, topic.end());
                resync(topic, "", cursor);
            }
        }
    }

    private static void attemptedTo(CursorModel cursor, long from, long to) {
        for (long each = from; each <= to; each++) {
            cursor.attempted(each);
        }
    }

    private void moved(CursorModel cursor, long to, long start) {
        if (setting.againMax() < 0) {
            cursor.moved(to, setting.eachIsDurable());
        } else {
            // A failed log persists nothing more: an earlier move that failed may be on disk.
            int againMax = failed ? Integer.MAX_VALUE : setting.againMax();
            cursor.movedMaybe(to, start, againMax, setting.eachIsDurable());
        }
    }

    private void moveCursor(TopicModel topic) {
        if (topic.presence != Presence.PRESENT) {
            return;
        }
        String name = random.nextBoolean() ? "" : "other";
        CursorModel cursor = topic.cursors.get(name);
        boolean back = random.nextInt(3) == 0;
        long low = back ? topic.start : Math.max(topic.start, cursor.value);
        long to = low + random.nextInt((int) (topic.end() - low) + 1);
        move(topic, name, cursor, to, back);
    }

    private void move(TopicModel topic, String name, CursorModel cursor, long to, boolean seek) {
        try {
            if (seek) {
                wal.seek(topic.name, name, to);
            } else {
                wal.commit(topic.name, name, to);
            }
            complete((seek ? "seek " : "commit ") + topic.name + "/" + name + " to " + to);
            if (disk.isOff()) {
                cursor.attempted(to);
                return;
            }
            cursor.moved(to, setting.eachIsDurable());
        } catch (WalException refused) {
            explain("move cursor to " + to, topic, refused);
            cursor.attempted(to);
            resync(topic, name, cursor);
        }
    }

    /** A move failed: the log says where its cursor is. */
    private void resync(TopicModel topic, String name, CursorModel cursor) {
        if (disk.isOff()) {
            return;
        }
        try {
            OptionalLong found = wal.cursor(topic.name, name);
            if (found.isPresent()) {
                cursor.requirePossible(found.getAsLong(), topic.start, topic.name + "/" + name);
                cursor.value = found.getAsLong();
            }
        } catch (WalException refused) {
            explain("cursor", topic, refused);
        }
    }

    // ---- administration

    private void create(TopicModel topic) {
        boolean worked = attempt("create " + topic.name, topic, () -> wal.create(topic.name));
        if (worked) {
            topic.presence = Presence.PRESENT;
        } else if (topic.presence == Presence.ABSENT) {
            topic.presence = Presence.MAYBE;
        }
    }

    private void seal(TopicModel topic) {
        if (topic.presence != Presence.PRESENT) {
            return;
        }
        topic.sealWanted = true;
        var end = new long[1];
        if (attempt("seal " + topic.name, topic, () -> end[0] = wal.seal(topic.name))) {
            assertThat(end[0]).as("SealedIsFrozen: exact end").isEqualTo(topic.end());
            topic.sealed = true;
            topic.sealedEnd = end[0];
            topic.durable();
        }
    }

    private void truncate(TopicModel topic) {
        if (topic.presence != Presence.PRESENT) {
            return;
        }
        long before = topic.start + random.nextInt((int) (topic.end() - topic.start) + 1);
        long startWas = topic.start;
        boolean worked =
                attempt(
                        "truncate " + topic.name + " before " + before,
                        topic,
                        () -> wal.truncateBefore(topic.name, before));
        if (worked && startWas < before) {
            topic.start = before;
            topic.durablePresence = true;
            topic.durableEnd = Math.max(topic.durableEnd, before);
        } else if (!worked && !disk.isOff()) {
            topic.start = wal.startOffset(topic.name);
            assertThat(topic.start).isIn(startWas, before);
            topic.startsWanted.add(startWas);
            topic.startsWanted.add(before);
        } else if (!worked) {
            topic.startsWanted.add(before);
        }
    }

    private void delete(TopicModel topic) {
        if (topic.presence != Presence.PRESENT) {
            return;
        }
        if (attempt("delete " + topic.name, topic, () -> wal.delete(topic.name))) {
            topic.forgotten();
        } else {
            topic.deleteWanted = true;
            if (!disk.isOff() && !failed) {
                assertThat(wal.exists(topic.name)).as("refused, so not done").isTrue();
                topic.deleteWanted = false;
            }
        }
    }

    private void sync() {
        if (attempt("sync", null, wal::sync)) {
            assertThat(failed).as("FailedSyncIsFinal: sync in a failed log").isFalse();
            allDurable();
        }
    }

    private void allDurable() {
        for (TopicModel topic : topics) {
            topic.durable();
            topic.cursors.values().forEach(CursorModel::durable);
        }
    }

    private boolean attempt(String what, TopicModel topic, Runnable call) {
        try {
            call.run();
            complete(what);
            return !disk.isOff();
        } catch (WalException refused) {
            explain(what, topic, refused);
            return false;
        }
    }

    // ---- trouble

    /** The disk is full for a while; then appends work again by themselves. */
    private void fillUp(TopicModel topic) {
        long room = random.nextInt(40_000);
        complete("disk full but for " + room);
        disk.leaveRoom(room);
        full = true;
        for (int i = random.nextInt(12); i > 0 && !disk.isOff(); i--) {
            append(anyTopic(), 1);
            if (random.nextInt(3) == 0) {
                readNext(topic);
                moveCursor(topic);
            }
        }
        disk.capacity(1L << 40);
        complete("room again");
        if (!failed && !faulty && !disk.isOff()) {
            full = false;
            append(topic, 1);
        }
        full = true; // The log may have noticed late: a background file was refused.
    }

    private void flipBit() {
        boolean hasFlipped;
        // The disk's lock keeps the cleaner from deleting the chosen file.
        synchronized (disk) {
            hasFlipped = flipSomeBit();
        }
        if (hasFlipped) {
            // Rot comes to light when bytes are read from the medium again.
            restart(random.nextBoolean() ? Crash.POWER : Crash.PROCESS);
        }
    }

    private boolean flipSomeBit() {
        List<Path> paths = disk.sizes().keySet().stream().filter(this::mayRot).toList();
        if (paths.isEmpty()) {
            return false;
        }
        Path path = paths.get(random.nextInt(paths.size()));
        byte[] bytes = disk.files(path::equals).get(path);
        boolean isOfStream = LogPaths.isBelow(path, LogLayout.STREAMS);
        int from = isOfStream ? FileHeader.BYTES : 0;
        int used = bytes.length;
        while (from < used && bytes[used - 1] == 0) {
            used--;
        }
        if (used <= from || !noteRot(path, bytes)) {
            return false;
        }
        if (random.nextBoolean()) {
            from = Math.max(from, used - NEWEST_BYTES);
        }
        int at = from + random.nextInt(used - from);
        int bit = random.nextInt(8);
        complete("bit %d of byte %d of %s flips".formatted(bit, at, path));
        flipped = path;
        disk.flipBit(path, at * 8L + bit);
        return true;
    }

    private boolean mayRot(Path file) {
        // A torn sector and a flipped bit could take both copies of a record.
        return LogPaths.isBelow(file, LogLayout.STREAMS)
                || (keepsSectorsWhole && !file.endsWith(LogLayout.LOCK) && !worn.contains(file));
    }

    /** Tells the models whose entries a file holds; returns false if that is unknown. */
    private boolean noteRot(Path file, byte[] bytes) {
        if (Setting.DIR.equals(file.getParent())) {
            // These files hold everything twice, so nothing may be lost.
            return worn.add(file);
        }
        if (!LogPaths.isBelow(file, LogLayout.STREAMS) || isOfSharedLog(file)) {
            topics.forEach(TopicModel::flipped);
            return true;
        }
        int owner = Payloads.ownerOf(bytes);
        if (owner < 0 || topics.size() <= owner || topics.get(owner).presence != Presence.PRESENT) {
            return false;
        }
        topics.get(owner).flipped();
        return true;
    }

    private boolean isOfSharedLog(Path file) {
        byte[] catalog =
                disk.files(path -> path.endsWith(LogLayout.CATALOG))
                        .get(Setting.DIR.resolve(LogLayout.CATALOG));
        return CatalogScan.of(ByteBuffer.wrap(catalog).order(ByteOrder.LITTLE_ENDIAN))
                .streams()
                .values()
                .stream()
                .anyMatch(
                        stream ->
                                LogLayout.isSharedLog(stream.name())
                                        && file.startsWith(
                                                LogLayout.streamIn(Setting.DIR, stream.id())));
    }

    // ---- restarts

    private void restart(Crash asked) {
        Crash crash = asked;
        if (crash == Crash.NONE && !disk.isOff()) {
            complete("close");
            if (attempt("close", null, wal::close) && !failed && !disk.isOff()) {
                assertThat(disk.openPaths()).as("files open after close").isEmpty();
                allDurable();
                topics.forEach(topic -> topic.cursors.values().forEach(CursorModel::closed));
                disk.heal();
                if (random.nextInt(3) == 0) {
                    complete("power cut after the close");
                    crashDisk(Crash.POWER);
                }
                open(Crash.NONE);
                return;
            }
            crash = Crash.PROCESS;
        }
        complete("crash: " + crash);
        crashDisk(crash);
        open(crash);
    }

    /** The next disk first, then the old log's threads end on a disk that is off. */
    private void crashDisk(Crash crash) {
        SimulatedDisk next =
                crash == Crash.POWER ? disk.crash(random.nextLong()) : disk.processCrash();
        if (wal != null) {
            try {
                wal.close();
            } catch (WalException failedLog) {
                assertThat(failedLog.kind()).isIn(Kind.FAILED, Kind.IO, Kind.STOPPED);
            }
            wal = null;
        }
        assertThat(disk.openPaths()).as("files open after close of a crashed log").isEmpty();
        disk = prepared(next);
        disk.heal();
    }

    private void open(Crash after) {
        Crash crash = after;
        boolean troubled = true;
        boolean mayHaveFailed = failed || faulty;
        for (int attempt = 1; ; attempt++) {
            troubled = troubleOpening(attempt);
            boolean opened = isOpened(troubled);
            disk.heal();
            if (opened && !disk.isOff()) {
                break;
            }
            mayHaveFailed = true;
            if (disk.isOff()) {
                Crash again = random.nextBoolean() ? Crash.POWER : Crash.PROCESS;
                crashDisk(again);
                crash =
                        again == Crash.POWER
                                ? Crash.POWER
                                : crash == Crash.NONE ? Crash.PROCESS : crash;
            }
        }
        failed = false;
        // A fault that opening did not meet may have struck a thread in the background.
        faulty = troubled;
        full = false;
        tellOpened(crash, wal.recovery());
        var how =
                new Reopening(
                        crash,
                        setting.eachIsDurable(),
                        hasNewLoss(),
                        flipped != null && LogPaths.isBelow(flipped, LogLayout.JOURNAL),
                        crash == Crash.POWER && !keepsSectorsWhole);
        if (flipped == null && keepsSectorsWhole) {
            requireNoFalseAlarm(how, mayHaveFailed);
        }
        new ReopenCheck(wal, how).run(topics);
        flipped = null;
        clearMarkSometimes();
    }

    private boolean hasNewLoss() {
        Optional<LossMark.Loss> loss = SimulatedWal.lossMark(wal).loss();
        long id = loss.map(LossMark.Loss::id).orElse(0L);
        boolean isNew = id > lastLossId;
        if (isNew) {
            complete("marked: " + loss);
            lastLossId = id;
        } else if (unclearedLoss.isPresent()) {
            assertThat(loss).as("a mark that was not cleared").isEqualTo(unclearedLoss);
        }
        unclearedLoss = loss;
        return isNew;
    }

    /** No bit has flipped, and the disk has done nothing that it must not do. */
    private void requireNoFalseAlarm(Reopening how, boolean mayHaveFailed) {
        boolean mayBeMarked =
                !setting.eachIsDurable() && (how.crash() == Crash.POWER || mayHaveFailed);
        assertThat(how.isMarked() && !mayBeMarked)
                .as("marked after %s: %s", how.crash(), wal.recovery())
                .isFalse();
        assertThat(wal.recovery().damages())
                .as("damage that recovery has removed")
                .noneMatch(damage -> damage.offset() < 0);
    }

    private void clearMarkSometimes() {
        Optional<LossMark.Loss> loss = unclearedLoss;
        if (loss.isPresent() && random.nextBoolean()) {
            unclearedLoss = Optional.empty();
            attempt("clear the mark", null, () -> SimulatedWal.lossMark(wal).clear(loss.get()));
        }
    }

    /** Formatted only if it is read. */
    private void tellOpened(Crash after, RecoveryReport report) {
        story.add(() -> "opened after " + after + ": " + report.summary());
    }

    /** Opened, although the power may have gone under a thread in the background by now. */
    private boolean isOpened(boolean troubled) {
        try {
            wal = opener.apply(setting.options(), disk);
            configureSharing();
            return true;
        } catch (WalException refused) {
            assertThat(refused.kind())
                    .as("opening: %s", refused.getMessage())
                    .isIn(Kind.IO, Kind.FAILED, Kind.FULL);
            assertThat(troubled).as("opening: %s", refused.getMessage()).isTrue();
            assertThat(disk.openPaths()).as("files open after a refused opening").isEmpty();
            complete("opening failed: " + refused.getMessage());
            return false;
        }
    }

    private boolean troubleOpening(int attempt) {
        if (!openingCuts.isEmpty()) {
            disk.cutPowerAfter(openingCuts.poll());
            return true;
        }
        if (setting.steps() == 0 || OPEN_ATTEMPTS_MAX <= attempt || random.nextInt(4) > 0) {
            return false;
        }
        if (random.nextBoolean()) {
            int calls = random.nextInt(60);
            complete("power cut in " + calls + " calls of opening");
            disk.cutPowerAfter(calls);
        } else {
            DiskCall call = CALLS_THAT_FAIL[random.nextInt(CALLS_THAT_FAIL.length)];
            complete("opening with a failing " + call);
            disk.failOnce(call, random.nextInt(6));
        }
        return true;
    }

    // ---- why a refusal is all right

    private void explain(String what, TopicModel topic, WalException refused) {
        complete(
                what
                        + (topic == null ? "" : " in " + topic.name)
                        + " refused: "
                        + refused.kind()
                        + " "
                        + refused.getMessage());
        boolean explained =
                disk.isOff()
                        || switch (refused.kind()) {
                            case NO_TOPIC ->
                                    topic != null
                                            && (topic.presence != Presence.PRESENT
                                                    || topic.deleteWanted);
                            case SEALED -> topic != null && (topic.sealed || topic.sealWanted);
                            case FULL -> full;
                            case FAILED -> faulty;
                            case IO -> faulty;
                            case DAMAGED -> topic != null && (topic.isRotten());
                            case STOPPED -> failed || faulty || topic != null && topic.isRotten();
                            default -> false;
                        };
        if (!explained) {
            throw new AssertionError("no reason to refuse: " + refused.kind(), refused);
        }
        failed |= wal != null && wal.stats().failed();
    }
}
