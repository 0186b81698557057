package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One user cannot take all the memory of a coordinator. */
final class GroupSharesTest {

    private static final String OTHER =
            IntStream.range(0, 100)
                    .mapToObj(i -> "other" + i)
                    .filter(name -> CoordinatorTopic.indexOf(name) == OneBroker.PARTITION)
                    .findFirst()
                    .orElseThrow();

    private final OneBroker broker = new OneBroker();

    @BeforeEach
    void logIn() {
        broker.node.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.OWNERSHIP));
        broker.rights = OneBroker.token("stats", "", "none");
    }

    @AfterEach
    void close() {
        broker.close();
    }

    @Test
    void offsetsCountAcrossChangesOfTheCoordinator() {
        int accepted = 0;
        for (int term = 0; term < 3; term++) {
            while (broker.commit("payments", accepted, 1) == Errors.NONE) {
                accepted++;
            }
            broker.move();
        }
        assertThat(broker.commit("payments", 0, 2)).isEqualTo(Errors.NONE);
        assertAnotherUserHasRoom();
    }

    @Test
    void membersThatNeverUseTheirIdsCount() {
        for (int second = 0; second < 3; second++) {
            for (int i = 0; i < 200; i++) {
                join("", 1, 5);
            }
            broker.pass(1_000);
        }
        assertThat(join("", 1, 5)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        assertAnotherUserHasRoom();
    }

    @Test
    void memberThatOutgrowsTheLimitStopsOnlyItsUser() {
        assertThat(join(broker.joinAndSync().memberId(), OneBroker.BYTES_MAX, 3))
                .isEqualTo(Errors.NONE);
        assertThat(join("", 1, 3)).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        assertAnotherUserHasRoom();
    }

    private Errors join(String member, int bytes, int version) {
        return Errors.forCode(
                broker.send(broker.members::join, OneBroker.joinRequest(member, bytes), version)
                        .join()
                        .errorCode());
    }

    private void assertAnotherUserHasRoom() {
        broker.rights = OneBroker.token("shop", "", "none");
        for (int index = 0; index < 10; index++) {
            assertThat(
                            broker.commit(
                                    OneBroker.commitRequest("payments", index, 1, "")
                                            .setGroupId(OTHER),
                                    8))
                    .isEqualTo(Errors.NONE);
        }
    }
}
