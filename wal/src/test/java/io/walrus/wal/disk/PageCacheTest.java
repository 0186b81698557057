package io.walrus.wal.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The id on this machine's own file system. {@code PowerCutTest} checks that a mount changes it.
 */
class PageCacheTest {

    @Test
    void idStaysTheSameButDiffersFromThatOfACopy(@TempDir Path dir) throws IOException {
        assumeTrue(
                Platform.CURRENT == Platform.LINUX
                        && Set.of("ext4", "xfs", "tmpfs").contains(Files.getFileStore(dir).type()),
                "expected ext4, XFS or tmpfs on Linux");
        OptionalLong id = new RealDisk().pageCacheId(dir);

        Path copy = Files.createDirectory(dir.resolve("copy"));

        assertThat(id).isPresent().isEqualTo(new RealDisk().pageCacheId(dir));
        assertThat(new RealDisk().pageCacheId(copy)).isPresent().isNotEqualTo(id);
    }
}
