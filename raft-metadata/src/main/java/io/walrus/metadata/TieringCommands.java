package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.Tiering.Garbage;
import io.walrus.metadata.Tiering.Upload;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rules of each {@link TieringCommand}, and the expiry of the objects of removed segments. */
final class TieringCommands {
    private TieringCommands() {}

    static Transition apply(ClusterMetadata state, TieringCommand command) {
        if (command instanceof TieringCommand.UseObjectStore use) {
            return use(state, use);
        }
        Tiering tiering = state.tiering().orElse(null);
        if (tiering == null) {
            return wrongState(state, "an object store", "none");
        }
        if (command instanceof TieringCommand.BeginUpload begin) {
            return begin(state, tiering, begin);
        }
        if (command instanceof TieringCommand.OfCopy ofCopy) {
            return onCopy(state, tiering, ofCopy);
        }
        if (command instanceof TieringCommand.AbandonUploads abandon) {
            for (String key : abandon.keys()) {
                if (tiering.uploads().containsKey(key)) {
                    tiering = tiering.withoutUpload(key).withGarbage(key, Garbage.ABANDONED);
                }
            }
        } else if (command instanceof TieringCommand.ForgetObjects forget) {
            for (String key : forget.keys()) {
                tiering = tiering.withoutGarbage(key);
            }
        }
        return Commands.changed(state.withTiering(tiering));
    }

    private static Transition use(ClusterMetadata state, TieringCommand.UseObjectStore command) {
        Tiering old = state.tiering().orElse(null);
        if (old != null && old.location().equals(command.location())) {
            return Commands.unchanged(state);
        }
        if (old != null
                && (!old.uploads().isEmpty()
                        || !old.garbage().isEmpty()
                        || state.topics().values().stream()
                                .anyMatch(topic -> copiesOf(topic).findAny().isPresent()))) {
            return wrongState(
                    state, "the cluster's object store " + old.location(), command.location());
        }
        return Commands.changed(state.withTiering(Tiering.at(command.location(), command.owner())));
    }

    private static Transition begin(
            ClusterMetadata state, Tiering tiering, TieringCommand.BeginUpload command) {
        Upload upload = command.upload();
        String key = command.key();
        if (upload.equals(tiering.uploads().get(key))) {
            return Commands.unchanged(state);
        }
        Optional<SegmentMetadata> segment = segmentOf(state, upload);
        if (segment.isEmpty()) {
            return wrongState(state, "a sealed segment of a tiered topic", upload.segment());
        }
        if (!tiering.owns(key)
                || tiering.uploads().containsKey(key)
                || tiering.garbage().containsKey(key)
                || hasKey(segment.get(), key)) {
            return wrongState(state, "a new key below " + tiering.owner(), key);
        }
        // The upload for an offloaded segment is the manifest of a run that begins with it.
        boolean isTaken =
                (segment.get().isUploaded() && !segment.get().isOffloaded())
                        || tiering.uploads().values().stream()
                                .anyMatch(
                                        other ->
                                                other.topicId() == upload.topicId()
                                                        && other.segment()
                                                                .equals(upload.segment()));
        return isTaken
                ? wrongState(state, "one upload of " + upload.segment(), "another")
                : Commands.changed(state.withTiering(tiering.withUpload(key, upload)));
    }

    /** Returns an upload's segment, if that is still the same and may be uploaded. */
    private static Optional<SegmentMetadata> segmentOf(ClusterMetadata state, Upload upload) {
        int number = upload.segment().number();
        return state.topic(upload.segment().topic())
                .filter(
                        topic ->
                                topic.id() == upload.topicId()
                                        && topic.isTiered()
                                        && topic.isStable(number))
                .flatMap(topic -> topic.segment(number))
                .filter(segment -> segment.generation() == upload.generation())
                .filter(segment -> segment.endOffset().isPresent() && !segment.isGivenUp());
    }

    private static Transition onCopy(
            ClusterMetadata state, Tiering tiering, TieringCommand.OfCopy command) {
        SegmentMetadata segment =
                state.segment(command.segment())
                        .filter(one -> hasKey(one, command.key()))
                        .orElse(null);
        if (command instanceof TieringCommand.PublishUpload publish) {
            return segment == null ? publish(state, tiering, publish) : Commands.unchanged(state);
        }
        if (segment == null) {
            return wrongState(state, "a segment with the copy " + command.key(), "none");
        }
        if (command instanceof TieringCommand.MarkCopy mark) {
            SegmentMetadata marked =
                    segment.withRemote(
                            segment.remote().orElseThrow().withMissing(mark.isMissing()));
            return replace(
                    state,
                    mark.segment(),
                    marked.isGivenUp() && !mark.isMissing() ? marked.withLoss(Loss.NONE) : marked);
        }
        return segment.isUploaded()
                        && state.topic(command.segment().topic()).orElseThrow().isTiered()
                ? replace(state, command.segment(), segment.withoutReplicas())
                : wrongState(state, "an intact copy in a tiered topic", command.key());
    }

    private static Transition publish(
            ClusterMetadata state, Tiering tiering, TieringCommand.PublishUpload command) {
        SegmentMetadata segment =
                Optional.ofNullable(tiering.uploads().get(command.key()))
                        .filter(upload -> upload.segment().equals(command.segment()))
                        .flatMap(upload -> segmentOf(state, upload))
                        .filter(
                                one ->
                                        !one.isUploaded()
                                                && one.count().orElseThrow()
                                                        == command.size().entries())
                        .orElse(null);
        if (segment == null) {
            return wrongState(state, "a running upload of the whole segment", command.key());
        }
        Tiering ended = tiering.withoutUpload(command.key());
        return replace(
                state.withTiering(
                        segment.remote().map(damaged -> expired(ended, damaged)).orElse(ended)),
                command.segment(),
                segment.withRemote(command.copy()).withSize(segment.size().orElse(command.size())));
    }

    private static Transition replace(
            ClusterMetadata state, SegmentId id, SegmentMetadata segment) {
        TopicMetadata topic = state.topic(id.topic()).orElseThrow();
        return Commands.changed(
                state.withTopic(SegmentCommands.replaced(topic, segment, topic.cursor())));
    }

    /**
     * Records the copies that another command has removed as garbage. This is part of that
     * command's step, so no crash can leak them.
     */
    static Transition withExpired(
            ClusterMetadata before, MetadataCommand command, Transition done) {
        Tiering tiering = done.next().tiering().orElse(null);
        if (tiering == null
                || command.about().isEmpty()
                || command instanceof MetadataCommand.OfCursors) {
            return done;
        }
        String name = command.about().get();
        List<TopicMetadata> affected =
                done.next().topic(name).isEmpty()
                        ? before.partitionsOf(name)
                        : before.topic(name).stream().toList();
        for (TopicMetadata topic : affected) {
            Set<String> kept =
                    done.next().topic(topic.name()).stream()
                            .flatMap(TieringCommands::copiesOf)
                            .map(RemoteCopy::key)
                            .collect(Collectors.toSet());
            for (RemoteCopy copy :
                    copiesOf(topic).filter(one -> !kept.contains(one.key())).toList()) {
                tiering = expired(tiering, copy);
            }
        }
        return new Transition(done.next().withTiering(tiering), done.outcome());
    }

    private static Tiering expired(Tiering tiering, RemoteCopy copy) {
        return tiering.withGarbage(
                copy.key(), copy.isManifest() ? Garbage.EXPIRED_WITH_PIECES : Garbage.EXPIRED);
    }

    private static Stream<RemoteCopy> copiesOf(TopicMetadata topic) {
        return topic.segments().stream().flatMap(segment -> segment.remote().stream());
    }

    private static boolean hasKey(SegmentMetadata segment, String key) {
        return segment.remote().filter(copy -> copy.key().equals(key)).isPresent();
    }

    private static Transition wrongState(ClusterMetadata state, String expected, Object found) {
        return Commands.refused(state, RefusalCode.WRONG_STATE, expected, found);
    }
}
