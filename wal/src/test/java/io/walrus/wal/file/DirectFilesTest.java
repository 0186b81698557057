package io.walrus.wal.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Backend;
import io.walrus.wal.WalObserver;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class DirectFilesTest implements FileIo.Ends {
    private static final Path DIR = Path.of("/log").toAbsolutePath();
    private static final int FILE_BYTES = 64 << 10;
    private static final int FRAME_BYTES = 128;

    private long visibleEnd;

    @Test
    void anImageIsReusedOnlyAfterItsFramesAreCommitted() throws IOException {
        var disk = new SimulatedDisk(0);
        disk.createDirectories(DIR.resolve(LogLayout.JOURNAL));
        var direct = new DirectFiles(disk, DIR, FILE_BYTES);
        direct.enable();
        var handles = new FileHandleCache(16, WalObserver.NONE);
        FileFactory files =
                new FileFactory(disk, Backend.MAPPED, FILE_BYTES, handles, WriteBuffers.none())
                        .with(WriteBuffers.none(), FILE_BYTES, direct);

        ByteBuffer first = writeAndFinish(files, 1);
        assertThat(writeAndFinish(files, 2)).isNotSameAs(first);
        visibleEnd = 1;
        assertThat(writeAndFinish(files, 3)).isSameAs(first);
    }

    private ByteBuffer writeAndFinish(FileFactory files, int seq) throws IOException {
        try (FileIo file = files.prepare(DIR.resolve("f" + seq), 1, seq, FILE_BYTES, 0).bytes()) {
            file.ensureBuffer(0, FRAME_BYTES, this);
            ByteBuffer image = file.reserve(0, FRAME_BYTES);
            file.commit(0, FRAME_BYTES);
            file.trim(FRAME_BYTES);
            return image;
        }
    }

    @Override
    public long nextOffset() {
        return 0;
    }

    @Override
    public long visibleEnd() {
        return visibleEnd;
    }
}
