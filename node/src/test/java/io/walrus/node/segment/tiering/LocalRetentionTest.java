package io.walrus.node.segment.tiering;

import static io.walrus.node.segment.tiering.TieredNodes.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TieringCommand;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalRetentionTest {

    private TieredNodes nodes;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        nodes = new TieredNodes(dir, 1);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @ParameterizedTest
    @CsvSource({
        "-2,-2,0",
        "-1,-1,0",
        "0,-1,3",
        "45000,-2,2",
        "9223372036854775807,-1,0",
        "-1,0,3",
        "-2,500,3",
        "-2,1500,1",
        "45000,1500,2"
    })
    void segmentsBeyondEitherLimitAreOffloaded(String millis, String bytes, int offloaded)
            throws IOException {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, millis);
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_BYTES, bytes);
        for (int i = 0; i < 3; i++) {
            nodes.seal(TOPIC);
            nodes.runFor(30_000);
        }

        assertThat(nodes.topic(TOPIC).segments())
                .allMatch(row -> row.isOffloaded() == (row.number() <= offloaded));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void segmentStaysWithoutTheStoreOrTheProducerCheckpoint(boolean isStoreDown)
            throws IOException {
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        nodes.savesProducers = isStoreDown;
        if (isStoreDown) {
            nodes.fault =
                    (node, request) -> {
                        throw new IOException("the store is down");
                    };
        }
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(30_000);
        assertThat(nodes.row(1).isUploaded()).isTrue();
        assertThat(nodes.row(1).isOffloaded()).isFalse();

        nodes.savesProducers = true;
        nodes.fault = (node, request) -> {};
        nodes.runFor(30_000);
        assertThat(nodes.row(1).isOffloaded()).isTrue();
    }

    @Test
    void unreadSegmentKeepsOnlyItselfLocal() {
        nodes.store(1).replicas().foundDamage(nodes.seal(TOPIC), 0);
        nodes.seal(TOPIC);
        nodes.savesProducers = false;
        byte[] history = ProducerHistoryFormat.encode(ProducerHistory.NONE.withUnread(1));
        nodes.apply(
                new PartitionCommand.CheckpointProducers(
                        TOPIC, nodes.topic(TOPIC).id(), ProducerCheckpoint.of(2, history)));
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");

        nodes.runFor(30_000);

        assertThat(nodes.topic(TOPIC).segments())
                .allMatch(row -> row.isOffloaded() == (row.number() == 2));
    }

    @Test
    void retentionThatIsRaisedDuringTheCheckKeepsTheReplicas() {
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        nodes.requests.clear();
        nodes.fault =
                (node, request) -> nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "-1");

        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        nodes.runFor(30_000);

        assertThat(nodes.requests).containsOnly("read");
        assertThat(nodes.row(1).isOffloaded()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void missingOrDamagedObjectIsUploadedAgainFirst(boolean isDamaged) throws IOException {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "5000");
        nodes.seal(TOPIC);
        nodes.runFor(2_000);
        String key = nodes.copy(1).key();
        byte[] intact = nodes.objects.read(key);
        nodes.objects.delete(key);
        if (isDamaged) {
            byte[] changed = intact.clone();
            changed[changed.length - nodes.copy(1).tailBytes() / 2]++;
            nodes.objects.create(key, changed);
        }

        nodes.runFor(200_000);

        assertThat(nodes.row(1).isOffloaded()).isTrue();
        assertThat(nodes.objects.read(nodes.copy(1).key())).isEqualTo(intact);
        assertThat(nodes.keys()).hasSize(1);
    }

    @Test
    void offloadedObjectStaysMissingUntilItsBlocksAreIntact() throws IOException {
        nodes.set(TOPIC, TopicSettings.LOCAL_RETENTION_MILLIS, "0");
        SegmentId segment = nodes.seal(TOPIC).id();
        nodes.runFor(5_000);
        String key = nodes.copy(1).key();
        byte[] intact = nodes.objects.read(key);
        byte[] changed = intact.clone();
        changed[(changed.length - nodes.copy(1).tailBytes()) / 2]++;

        nodes.objects.replace(key, changed);
        nodes.apply(new TieringCommand.MarkCopy(segment, key, true));
        nodes.runFor(5_000);
        assertThat(nodes.copy(1).isMissing()).isTrue();

        nodes.objects.replace(key, intact);
        nodes.runFor(30_000);
        assertThat(nodes.copy(1).isMissing()).isFalse();
    }
}
