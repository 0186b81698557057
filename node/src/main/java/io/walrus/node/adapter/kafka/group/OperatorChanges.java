package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.CommittedOffset;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.internal.OffsetsChange;
import io.walrus.internal.OffsetsChange.Action;
import io.walrus.node.operation.kafkagroup.OffsetsEditor;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Shares;
import io.walrus.protocol.ErrorCode;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Applies an operator's changes of offsets to a shard. This runs on the coordinator's thread, so no
 * member can join between the check and the change.
 */
final class OperatorChanges {

    /** Kafka's coordinator needs a request in order to describe or delete a group. */
    private static final RequestContext CONTEXT =
            new RequestContext(
                    new RequestHeader(ApiKeys.DESCRIBE_GROUPS, (short) 6, "walrus", 0),
                    "",
                    InetAddress.getLoopbackAddress(),
                    KafkaPrincipal.ANONYMOUS,
                    ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
                    SecurityProtocol.PLAINTEXT,
                    ClientInformation.EMPTY,
                    false);

    private OperatorChanges() {}

    /** See {@link OffsetsEditor.Listener#store}. */
    static CompletionStage<Optional<RefusedException>> store(
            Shard shard,
            StoredOffsets stored,
            OffsetsChange change,
            List<KafkaGroupRecord> records) {
        long bytes = addedBytes(shard, records);
        Optional<RefusedException> refusal =
                liveMembers(shard, change)
                        .or(() -> OffsetsEditor.openTransaction(stored, change))
                        .or(() -> lackOfMemory(shard, change, bytes));
        if (refusal.isPresent() || records.isEmpty()) {
            return shard.confirm(refusal);
        }
        CompletionStage<?> written =
                shard.memory().reserve(change.group(), bytes, shard.storeOffsets(records));
        if (change.action() == Action.DELETE && isUnused(shard, change)) {
            // This write completes after the first, and fails if that does.
            written = shard.store(shard.kafka().deleteGroups(CONTEXT, List.of(change.group())));
        }
        return written.thenApply(done -> Optional.empty());
    }

    /** No member can be reading a topic that is still being restored. */
    private static Optional<RefusedException> liveMembers(Shard shard, OffsetsChange change) {
        if (change.action() == Action.RESTORE
                || !GroupDescriptions.hasMembers(shard, CONTEXT, change.group())) {
            return Optional.empty();
        }
        return Optional.of(
                new RefusedException(
                        ErrorCode.BAD_REQUEST,
                        "Kafka group %s has live members, so nothing was changed; stop its consumers, and try again once 'walrus group show' reports no members"
                                .formatted(change.group())));
    }

    private static Optional<RefusedException> lackOfMemory(
            Shard shard, OffsetsChange change, long bytes) {
        String user =
                change.action() == Action.RESTORE
                        ? Shares.EXEMPT
                        : shard.stored().creatorOf(change.group());
        return bytes == 0
                ? Optional.empty()
                : shard.memory()
                        .admit(CONTEXT, user, change.group(), bytes, true)
                        .map(why -> new RefusedException(ErrorCode.AT_LIMIT, why));
    }

    private static long addedBytes(Shard shard, List<KafkaGroupRecord> records) {
        long bytes = 0;
        for (KafkaGroupRecord record : records) {
            if (record instanceof CommittedOffset one
                    && !OffsetApis.replacesStored(
                            shard, one.group(), one.partition(), one.metadata())) {
                bytes +=
                        OffsetsState.bytesOfOffset(
                                one.group(), one.partition().topic(), one.metadata());
            }
        }
        return bytes;
    }

    /** Only Kafka's copy has the latest changes, and only the stored state has pending offsets. */
    private static boolean isUnused(Shard shard, OffsetsChange change) {
        return shard.topicsOf(change.group()).stream().allMatch(change.topic()::equals)
                && shard.committedTopicsOf(change.group()).isEmpty();
    }
}
