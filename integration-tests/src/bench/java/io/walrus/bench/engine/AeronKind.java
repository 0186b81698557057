package io.walrus.bench.engine;

import io.aeron.Aeron;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.ArchivingMediaDriver;
import io.aeron.archive.checksum.Checksums;
import io.aeron.archive.client.AeronArchive;
import io.aeron.archive.status.RecordingPos;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.FragmentHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.agrona.CloseHelper;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

/**
 * Aeron Archive with its driver in the same JVM. It records an exclusive IPC publication for each
 * topic, with a CRC32C for each entry. In durable rows it calls {@code fdatasync} before it
 * advances the recording position, which acknowledges an append. No thread spins.
 */
final class AeronKind implements EngineKind {
    private static final String CHANNEL = "aeron:ipc?term-length=16m";
    private static final int FIRST_STREAM = 1000;
    private static final int REPLAY_STREAM = 999;

    /**
     * Aeron has no wake-ups, so its recorder and its publisher poll. Shorter pauses cost it more
     * CPU time for each append.
     */
    private static final long POLL_NANOS = 400_000;

    /** The driver only cleans buffers and moves the publisher's limit, which is far ahead. */
    private static final long DRIVER_POLL_MILLIS = 4;

    @Override
    public LogEngine open(EngineSetup setup) {
        return new Recorder(setup);
    }

    @Override
    public List<String> jvmFlags(Path nativeLibraries) {
        return List.of(
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");
    }

    private static final class Recorder implements LogEngine {
        private final ArchivingMediaDriver server;
        private final Aeron aeron;
        private final AeronArchive archive;

        Recorder(EngineSetup setup) {
            String sharedMemory = CommonContext.generateRandomDirName();
            server = ArchivingMediaDriver.launch(driverIn(sharedMemory), archiveFor(setup));
            aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(sharedMemory));
            archive = AeronArchive.connect(ipcClient().aeron(aeron));
        }

        private static AeronArchive.Context ipcClient() {
            return new AeronArchive.Context()
                    .controlRequestChannel(CommonContext.IPC_CHANNEL)
                    .controlResponseChannel(CommonContext.IPC_CHANNEL);
        }

        private static MediaDriver.Context driverIn(String sharedMemory) {
            return new MediaDriver.Context()
                    .aeronDirectoryName(sharedMemory)
                    .dirDeleteOnShutdown(true)
                    .threadingMode(ThreadingMode.SHARED)
                    .sharedIdleStrategy(new SleepingMillisIdleStrategy(DRIVER_POLL_MILLIS));
        }

        private static Archive.Context archiveFor(EngineSetup setup) {
            int syncLevel = setup.durability() == Durability.EACH ? 1 : 0;
            return new Archive.Context()
                    .archiveDir(setup.directory().toFile())
                    .controlChannelEnabled(false)
                    .archiveClientContext(ipcClient())
                    .recordingEventsEnabled(false)
                    // It must be set, but only a replication would bind it.
                    .replicationChannel("aeron:udp?endpoint=localhost:0")
                    .fileSyncLevel(syncLevel)
                    .catalogFileSyncLevel(syncLevel)
                    .recordChecksum(Checksums.crc32c())
                    .replayChecksum(Checksums.crc32c())
                    .threadingMode(ArchiveThreadingMode.SHARED)
                    .idleStrategySupplier(() -> new SleepingIdleStrategy(POLL_NANOS));
        }

        @Override
        public TopicAppender appender(int topic) {
            throw new EngineUnavailableException("Aeron appends only through a window here");
        }

        @Override
        public AppendWindow window(int topic, int size) {
            ExclusivePublication publication =
                    archive.addRecordedExclusivePublication(CHANNEL, FIRST_STREAM + topic);
            CountersReader counters = aeron.countersReader();
            int counter;
            do {
                pause();
                counter =
                        RecordingPos.findCounterIdBySession(
                                counters, publication.sessionId(), archive.archiveId());
            } while (counter == CountersReader.NULL_COUNTER_ID);
            return new Window(publication, counters, counter, size);
        }

        @Override
        public long scan(int topic, EntryVisitor visitor) {
            long recording = recordingOf(topic);
            long end = archive.getStopPosition(recording);
            FragmentHandler handler =
                    (buffer, at, length, header) -> {
                        var payload = new byte[length];
                        buffer.getBytes(at, payload);
                        visitor.see(ByteBuffer.wrap(payload));
                    };
            long entries = 0;
            try (Subscription replay = archive.replay(recording, 0, end, CHANNEL, REPLAY_STREAM)) {
                while (replay.hasNoImages()) {
                    archive.checkForErrorResponse();
                    pause();
                }
                Image image = replay.imageAtIndex(0);
                while (image.position() < end && !image.isClosed()) {
                    int polled = image.poll(handler, Integer.MAX_VALUE);
                    entries += polled;
                    if (polled == 0) {
                        pause();
                    }
                }
            }
            return entries;
        }

        /** The archive numbers its recordings in the order in which their windows were opened. */
        private static long recordingOf(int topic) {
            return topic;
        }

        @Override
        public void close() {
            CloseHelper.closeAll(archive, aeron, server);
        }
    }

    private static final class Window implements AppendWindow {
        private final ExclusivePublication publication;
        private final CountersReader counters;
        private final int counter;
        private final long recording;
        private final UnsafeBuffer entry = new UnsafeBuffer();

        /** The position after each append in flight. */
        private final long[] ends;

        private long recorded;

        Window(ExclusivePublication publication, CountersReader counters, int counter, int size) {
            this.publication = publication;
            this.counters = counters;
            this.counter = counter;
            this.recording = RecordingPos.getRecordingId(counters, counter);
            this.ends = new long[size];
        }

        @Override
        public void send(long number, byte[] payload) throws IOException {
            entry.wrap(payload);
            long end = publication.offer(entry);
            while (end < 0) {
                if (end != Publication.ADMIN_ACTION) {
                    awaitRecorder();
                }
                end = publication.offer(entry);
            }
            ends[(int) (number % ends.length)] = end;
        }

        @Override
        public void await(long number) throws IOException {
            long end = ends[(int) (number % ends.length)];
            while (recorded < end) {
                recorded = counters.getCounterValue(counter);
                if (recorded < end) {
                    awaitRecorder();
                }
            }
        }

        private void awaitRecorder() throws IOException {
            if (!RecordingPos.isActive(counters, counter, recording)) {
                throw new IOException("Aeron has stopped recording " + recording);
            }
            pause();
        }
    }

    private static void pause() {
        LockSupport.parkNanos(POLL_NANOS);
    }
}
