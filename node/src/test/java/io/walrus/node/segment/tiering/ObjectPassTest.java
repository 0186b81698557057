package io.walrus.node.segment.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.RemoteCopy;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectPassTest {

    /** These are the manual's figures for the default rate. */
    @ParameterizedTest
    @CsvSource({"1, 7200", "1073741824, 29", "107374182400, 1"})
    void sampleEndsAtItsBudgetHoweverManyObjectsArrive(long objectBytes, long expected) {
        ObjectPass pass =
                ObjectPass.start(ClusterMetadata.EMPTY, Optional.empty(), 1, 3_600L * (8 << 20));
        for (int i = 0; i < 10_000; i++) {
            boolean isRead = pass.readsInFull(RemoteCopy.of("key" + i, objectBytes, 1, 1, 1));
            pass = pass.checked(isRead ? objectBytes : 0, Optional.empty());
        }

        assertThat(pass.findings().readObjects()).isEqualTo(expected);
    }
}
