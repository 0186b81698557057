package io.walrus.node.segment.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.node.segment.retention.TopicSizes.Measured;
import io.walrus.report.ReportJson;
import io.walrus.report.Usage;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Nodes of different releases exchange the reply to SIZES. */
final class TopicSizesTest {

    @Test
    void sizeOfASegmentKeepsItsKeys() {
        assertThat(ReportJson.write(new Measured(1, 2, OptionalLong.of(0), 4, 5)).encode())
                .isEqualTo(
                        "{\"entries\":1,\"bytes\":2,\"storedBytes\":0,\"oldestMillis\":4,\"newestMillis\":5}");
    }

    @Test
    void segmentWithoutAStoredSizeIsNotCompressed() {
        assertThat(Measured.in(JsonObject.of("bytes", 2)).usage()).isEqualTo(new Usage.Size(2, 2));
    }
}
