package io.walrus.metadata.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.KebabCaseStrategy;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.CatalogCheckpoint;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.Identities;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.ListenerAddresses;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.PendingRestore;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import io.walrus.metadata.internal.InternalCommands;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Stream;

/** The names of commands and outcomes in JSON, and the fields that are left out by default. */
final class TypeNames {
    private TypeNames() {}

    /**
     * Names each case of a sealed type after its record, such as {@code roll-over} for {@code
     * RollOver}. These names are stored, so a record must never be renamed. The tests of the
     * released API and the stored formats check that.
     */
    static NamedType[] of(Class<?> type) {
        if (type == MetadataCommand.Internal.class) {
            return of(InternalCommands.kinds());
        }
        if (!type.isSealed()) {
            String name = new KebabCaseStrategy().translate(type.getSimpleName());
            return new NamedType[] {new NamedType(type, name)};
        }
        return of(Stream.of(type.getPermittedSubclasses()));
    }

    private static NamedType[] of(Stream<Class<?>> types) {
        return types.flatMap(type -> Stream.of(of(type))).toArray(NamedType[]::new);
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    interface Named {}

    /**
     * A state in which nobody drains, and nothing new is used, is written as the first release did.
     */
    record OfState(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedSet<Integer> draining,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    int featureLevel,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    RetentionRule retention,
            @JsonInclude(JsonInclude.Include.NON_EMPTY)
                    SortedMap<Integer, KafkaAddress> kafkaAddresses,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<Integer, NodeTraits> traits,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<PendingRestore> restore,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Tiering> tiering,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    Identities identities,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    AccessPolicy access,
            @JsonInclude(JsonInclude.Include.NON_EMPTY)
                    SortedMap<Integer, Map<String, ListenerAddresses>> listeners) {}

    /** A restore of the whole cluster is written as level 8 wrote it. */
    record OfRestores(
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<PendingRestore.Reservation> reservation) {}

    /** A node that was never moved, likewise. */
    record OfNodes(@JsonInclude(JsonInclude.Include.NON_EMPTY) String raftName) {}

    /** A segment with one replica and no recorded size is written as the first release wrote it. */
    record OfSegments(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> stores,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<SegmentSize> size,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isUnused,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class) Loss loss,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Compacted> compacted,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RemoteCopy> remote,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long identity,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long digest) {}

    /** A pass without an identity is written as level 12 wrote it. */
    record OfPasses(@JsonInclude(JsonInclude.Include.NON_DEFAULT) long identity) {}

    /** A topic with as many replicas as the cluster says, and all its segments, likewise. */
    record OfTopics(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int replicas,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RetentionRule> retention,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Long> removedCounts,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    int partitions,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<String, String> settings,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<TrimPoint> trim,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ProducerCheckpoint> producers,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<CompactionState> compaction,
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<TransactionCheckpoint> transactions,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long removedHoles,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String creator,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<String, String> cursorCreators,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<CatalogCheckpoint> catalog,
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    KeyMetadata keys) {}

    /** A store without claims and deletions is written as level 10 wrote it. */
    record OfTiering(
            @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = Default.class)
                    StoreClaims claims,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> deleting) {}

    /** Jackson leaves out whatever this equals, so that earlier releases can read the state. */
    static final class Default {
        @Override
        public boolean equals(Object value) {
            // The first feature level, or a single partition.
            return Integer.valueOf(1).equals(value)
                    || value == Loss.NONE
                    || KeyMetadata.NONE.equals(value)
                    || RetentionRule.EVERYTHING.equals(value)
                    || AccessPolicy.NONE.equals(value)
                    || Identities.EMPTY.equals(value)
                    || StoreClaims.NONE.equals(value);
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }
}
