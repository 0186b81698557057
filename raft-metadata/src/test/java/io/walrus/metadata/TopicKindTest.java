package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members of different versions must agree on the kind of every name. */
final class TopicKindTest {

    @ParameterizedTest
    @CsvSource({
        "orders, USER",
        "orders@3, USER",
        "__group.billing, USER",
        "__group.7., USER",
        "__group.1234567890123456789.billing, USER",
        "__group.7.billing, GROUP_STATE",
        "__group.7.kafka-offsets, GROUP_STATE",
        "__group.0.kafka-offsets2, GROUP_STATE",
        "__group.0.kafka-offsets, KAFKA_OFFSETS",
        "__group.0.kafka-offsets@2, KAFKA_OFFSETS"
    })
    void nameDeterminesTheKindAndItsFeatureLevel(String name, TopicKind kind) {
        assertThat(TopicKind.of(name)).isEqualTo(kind);
        assertThat(GroupTopic.of(name).isPresent()).isEqualTo(kind == TopicKind.GROUP_STATE);
        assertThat(TopicName.featureLevel(name))
                .isEqualTo(
                        kind == TopicKind.GROUP_STATE ? FeatureLevel.GROUPS : FeatureLevel.FIRST);
    }
}
