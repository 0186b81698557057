package io.walrus.wal.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.ManualTasks;
import io.walrus.wal.SimulatedWal;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.DiskCall;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A frame that a running log is still writing can look like a damaged one. */
final class WriteInProgressTest {

    private static final Path DIR = Path.of("/log");
    private static final Path FILE = LogLayout.streamIn(DIR, 1).resolve(LogLayout.streamFile(1));
    private static final long PAYLOAD_BIT = 8L * (FileHeader.BYTES + FrameFormat.HEADER_BYTES);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final WalOptions options =
            WalOptions.in(DIR).fsync(FsyncPolicy.none()).fileBytes(1 << 20);
    private final Wal wal = SimulatedWal.open(options, disk, new ManualTasks(), 1);
    private int recoveries;

    @BeforeEach
    void writeAnImperfectFrame() {
        wal.append("t", "entry".getBytes(UTF_8));
        disk.flipBit(FILE, PAYLOAD_BIT);
    }

    @Test
    void frameThatStaysWrongIsDamage() {
        assertThat(verify()).contains("DAMAGED", "may have been acknowledged");
    }

    @Test
    void frameThatIsCompletedDuringTheScanIsNoDamage() {
        completeTheFrameAfterOneScan();

        assertThat(verify()).contains("changed this place", "nothing is damaged");
    }

    @Test
    void frameBeforeALaterOneIsNoDamageEitherIfItIsCompletedDuringTheScan() {
        wal.append("t", "later".getBytes(UTF_8));
        completeTheFrameAfterOneScan();

        assertThat(verify()).contains("changed this place", "nothing is damaged");
    }

    /** Each recovery begins with a list of the streams. */
    private void completeTheFrameAfterOneScan() {
        Path streams = DIR.resolve(LogLayout.STREAMS);
        disk.onCall(
                (call, path) -> {
                    if (call == DiskCall.LIST && path.equals(streams) && ++recoveries == 2) {
                        disk.flipBit(FILE, PAYLOAD_BIT);
                    }
                });
    }

    private String verify() {
        var bytes = new ByteArrayOutputStream();
        var out = new PrintStream(bytes, true, UTF_8);
        String[] args = {"verify", DIR.toString()};
        WalTool.run(args, out, out, WalTool.StreamWords::plain, disk);
        return bytes.toString(UTF_8);
    }
}
