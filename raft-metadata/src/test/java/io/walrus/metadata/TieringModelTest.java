package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataCommand.DeleteTopic;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataCommand.RemoveWithHoles;
import io.walrus.metadata.MetadataCommand.RestoreSegment;
import io.walrus.metadata.TieringCommand.AbandonUploads;
import io.walrus.metadata.TieringCommand.BeginUpload;
import io.walrus.metadata.TieringCommand.ForgetObjects;
import io.walrus.metadata.TieringCommand.MarkCopy;
import io.walrus.metadata.TieringCommand.Offload;
import io.walrus.metadata.TieringCommand.PublishUpload;
import io.walrus.metadata.TieringCommand.RevokeUploads;
import io.walrus.metadata.TieringCommand.UseObjectStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applies random and delayed commands, and follows each key from its upload to its deletion. */
@Tag("slow")
final class TieringModelTest {
    private static final int STEPS = 20_000;

    private final Random random = new Random(1);
    private final TieredState state = new TieredState();
    private final List<MetadataCommand> earlier = new ArrayList<>();

    /** The keys that may have an object. */
    private final Set<String> written = new HashSet<>();

    @Test
    void everyKeyIsExactlyOneOfUploadCopyAndGarbage() {
        var expiredBy = new HashSet<Class<?>>();
        for (int step = 0; step < STEPS; step++) {
            MetadataCommand command = next("o/" + step);
            Tiering before = state.tiering();
            List<String> copies = copies();
            ClusterMetadata.Transition done = state.view.apply(command);
            state.view = done.next();
            if (command instanceof BeginUpload begin) {
                if (done.outcome().isApplied()) {
                    written.add(begin.key());
                }
            } else {
                earlier.add(command);
            }
            if (command instanceof ForgetObjects forget) {
                written.removeIf(
                        key -> forget.keys().contains(key) && before.garbage().containsKey(key));
            } else {
                assertThat(
                                state.tiering()
                                        .garbage()
                                        .entrySet()
                                        .containsAll(before.garbage().entrySet()))
                        .isTrue();
            }
            if (!copies().containsAll(copies)) {
                expiredBy.add(command.getClass());
            }

            var known = new ArrayList<>(copies());
            known.addAll(state.tiering().uploads().keySet());
            known.addAll(state.tiering().revoked().keySet());
            known.addAll(state.tiering().garbage().keySet());
            assertThat(known.stream().sorted().toList())
                    .as("after %s", command)
                    .isEqualTo(written.stream().sorted().toList());
            assertThat(rows().filter(SegmentMetadata::isUploaded))
                    .as("after %s", command)
                    .allMatch(
                            row ->
                                    !row.isLost(state.view)
                                            && row.isOffloaded()
                                                    == row.holders(state.view).isEmpty());
        }
        assertThat(expiredBy)
                .isEqualTo(
                        Set.of(
                                DeleteTopic.class,
                                RemoveSegments.class,
                                RemoveWithHoles.class,
                                PublishUpload.class));
    }

    private MetadataCommand next(String fresh) {
        int node = 1 + random.nextInt(3);
        if (state.view.node(node).isEmpty()) {
            return state.join(node, fresh);
        }
        if (state.view.topics().isEmpty()) {
            return TieredState.create();
        }
        TopicMetadata topic = oneOf(state.view.partitionsOf("a"));
        SegmentMetadata row = oneOf(topic.segments());
        var id = new SegmentId(topic.name(), row.number());
        String key = row.remote().map(RemoteCopy::key).orElse(fresh);
        return switch (random.nextInt(12)) {
            case 0 -> state.roll(topic.name(), node);
            case 1, 2, 3 -> state.begin(id, fresh);
            case 4, 5 -> endUpload();
            case 6 -> new Offload(id, key);
            case 7 -> new MarkCopy(id, key, random.nextBoolean());
            case 8 -> new RestoreSegment(id, topic.id(), state.replica(node));
            case 9 ->
                    earlier.isEmpty()
                            ? new MetadataCommand.Barrier()
                            : oneOf(
                                    earlier.subList(
                                            Math.max(0, earlier.size() - 50), earlier.size()));
            default -> rare(topic, id, node, fresh);
        };
    }

    private MetadataCommand endUpload() {
        if (state.tiering().uploads().isEmpty()) {
            return new ForgetObjects(List.copyOf(written));
        }
        var upload = oneOf(List.copyOf(state.tiering().uploads().entrySet()));
        return switch (random.nextInt(8)) {
            case 0, 1 -> new AbandonUploads(List.copyOf(written));
            case 2 -> new RevokeUploads(List.copyOf(written));
            default -> TieredState.publish(upload.getValue().segment(), upload.getKey());
        };
    }

    private MetadataCommand rare(TopicMetadata topic, SegmentId id, int node, String fresh) {
        return switch (random.nextInt(12)) {
            case 0 -> new DeleteTopic(topic.name(), topic.id());
            case 1 -> state.removeBefore(id);
            case 2 -> new RemoveWithHoles(state.removeBefore(id), 0);
            case 3 -> state.join(node, fresh);
            case 4 -> new ExpelNode(node, state.replica(node).storeId());
            case 5 -> state.merge(id);
            case 6 ->
                    state.set(TopicSettings.REMOTE_STORAGE, String.valueOf(random.nextInt(4) > 0));
            case 7 -> new UseObjectStore(fresh, "o");
            case 8 -> new ChangeReplica(id, topic.id(), state.replica(node), random.nextBoolean());
            default -> new GiveUpSegment(id, topic.id(), random.nextBoolean());
        };
    }

    private Stream<SegmentMetadata> rows() {
        return state.view.topics().values().stream().flatMap(topic -> topic.segments().stream());
    }

    private List<String> copies() {
        return rows().flatMap(row -> row.remote().stream()).map(RemoteCopy::key).toList();
    }

    private <T> T oneOf(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }
}
