package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.cursor.CursorBounds;
import io.walrus.node.operation.group.GroupRestart;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.group.InheritedGroups;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.operation.topic.TopicLookup;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.peer.Lane;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Sends requests about groups to their coordinators: each group has a topic of its own for its
 * state, and the leader of that topic's open segment answers.
 */
final class GroupHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final TopicLookup lookup;
    private final TopicChanges changes;
    private final Groups groups;
    private final CursorBounds bounds;

    GroupHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            TopicChanges changes,
            Groups groups,
            CursorBounds bounds) {
        this.bounds = bounds;
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.lookup = new TopicLookup(metadata);
        this.changes = changes;
        this.groups = groups;
    }

    /** Answers on the coordinator. */
    void ask(TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        whenKnown(
                topic,
                command,
                request,
                own -> toCoordinator(own, topic, command, request),
                () -> {
                    if (InheritedGroups.includes(metadata.view(), topic, command.group())) {
                        create(topic, command, request);
                    } else {
                        request.answer().accept(noGroup(command));
                    }
                });
    }

    /** Answers TAKE and TAKER. One that waits for entries does so on its client's node. */
    void take(LongTakes waiting, TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        GroupCommand.Take take =
                command instanceof GroupCommand.TakeRecords records
                        ? records.take()
                        : (GroupCommand.Take) command;
        if (take.waitMillis() > 0 && !request.isForwarded()) {
            waiting.add(take, request);
        } else {
            ask(topic, command, request);
        }
    }

    private void toCoordinator(
            TopicMetadata own, TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        forwarder.toNode(
                request,
                own.lastSegment().leaderNode(),
                laneOf(own, topic, command),
                () -> answerHere(own, topic, command, request));
    }

    private Lane laneOf(TopicMetadata own, TopicMetadata topic, GroupCommand command) {
        if (command instanceof GroupCommand.AcknowledgeInTransaction) {
            return Lane.of(command);
        }
        ClusterMetadata view = metadata.view();
        if (InheritedGroups.includes(view, topic, command.group())) {
            return Lane.INHERITED_GROUP;
        }
        return GroupRestart.isIntact(view, own) ? Lane.GROUP : Lane.RESTARTED_GROUP;
    }

    private void answerHere(
            TopicMetadata own, TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        if (command instanceof GroupCommand.State) {
            forwarder.complete(
                    request,
                    ReplyCodecs.GROUP,
                    Future.fromCompletionStage(groups.status(own, topic)));
        } else if (command instanceof GroupCommand.Redrive) {
            forwarder.complete(
                    request,
                    ReplyCodecs.REDRIVEN,
                    Future.fromCompletionStage(groups.redrive(own, topic)).map(Integer::longValue));
        } else {
            forwarder.answer(
                    request,
                    groups.answer(own, topic, command, () -> !request.isAbandoned()),
                    reply -> reply);
        }
    }

    /** Checks the place, and that every member will be able to read the stored move. */
    void move(TopicMetadata topic, GroupCommand.Move move, RoutedRequest request) {
        var place = new CursorPosition(move.segment(), move.offset());
        whenKnown(
                topic,
                move,
                request,
                own -> moveIfAllowed(topic, place, move, request),
                () -> {
                    if (InheritedGroups.includes(metadata.view(), topic, move.group())) {
                        moveIfAllowed(topic, place, move, request);
                    } else {
                        request.answer().accept(noGroup(move));
                    }
                });
    }

    private void moveIfAllowed(
            TopicMetadata topic,
            CursorPosition place,
            GroupCommand.Move move,
            RoutedRequest request) {
        Future.fromCompletionStage(Refusals.caughtUp(metadata))
                .map(current -> StoredTopic.of(topic).knownIn(metadata.view()).orElse(topic))
                .compose(known -> Future.fromCompletionStage(bounds.strictRefusal(known, place)))
                .compose(
                        refusal ->
                                refusal.isPresent()
                                        ? Future.fromCompletionStage(Refusals.failed(refusal.get()))
                                        : allowMoves())
                .onComplete(
                        allowed -> ask(topic, move, request),
                        failure -> forwarder.refuse(request, failure));
    }

    private Future<Void> allowMoves() {
        return Future.fromCompletionStage(
                Refusals.appliedNewFeature(
                        Upgrades.require(metadata, FeatureLevel.OPERATIONS),
                        "the group was not moved"));
    }

    /** Creates the group's own topic first. */
    void set(TopicMetadata topic, GroupCommand.OfSettings set, RoutedRequest request) {
        String letters = set.settings().deadLetters();
        if (letters.equals(topic.topicName())
                || !Partition.of(letters).topic().equals(letters)
                || TopicKind.of(letters).isInternal()) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "the dead-letter topic must not be the source topic, a single partition or an internal topic, got "
                                            + letters));
            return;
        }
        whenKnown(
                topic,
                set,
                request,
                own -> toCoordinator(own, topic, set, request),
                () -> create(topic, set, request));
    }

    private void create(TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        Future.fromCompletionStage(changes.register(nameOf(topic, command)))
                .onComplete(
                        created -> answerCreated(topic, command, request),
                        failure -> forwarder.refuse(request, failure));
    }

    private void answerCreated(TopicMetadata topic, GroupCommand command, RoutedRequest request) {
        Optional<TopicMetadata> own = metadata.view().topic(nameOf(topic, command));
        if (own.isEmpty()) {
            forwarder.refuse(request, changedMeanwhile(command));
        } else if (!(command instanceof GroupCommand.OfSettings)
                && InheritedGroups.inFirstPartition(metadata.view(), topic, command.group())
                        .isEmpty()) {
            // The group was deleted in all partitions while this one was inheriting it.
            Future.fromCompletionStage(changes.delete(own.get()))
                    .onComplete(deleted -> request.answer().accept(noGroup(command)));
        } else {
            toCoordinator(own.get(), topic, command, request);
        }
    }

    void delete(TopicMetadata topic, GroupCommand.Delete delete, RoutedRequest request) {
        if (InheritedGroups.includes(metadata.view(), topic, delete.group())) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "%s inherits group %s from its topic, so the group cannot be deleted in this partition alone; delete the group of %s"
                                            .formatted(
                                                    topic.name(),
                                                    delete.group(),
                                                    topic.topicName())));
            return;
        }
        whenKnown(
                topic,
                delete,
                request,
                own ->
                        forwarder.complete(
                                request,
                                ReplyCodecs.DONE,
                                Future.fromCompletionStage(changes.delete(own))),
                () -> request.answer().accept(noGroup(delete)));
    }

    void names(TopicMetadata topic, GroupCommand.Names names, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.NAMES,
                Future.fromCompletionStage(Refusals.caughtUp(metadata))
                        .map(current -> namesOf(topic)));
    }

    private List<String> namesOf(TopicMetadata topic) {
        ClusterMetadata view = metadata.view();
        long firstId = view.topic(topic.topicName()).orElse(topic).id();
        return Stream.concat(
                        GroupTopic.namesIn(view, topic.id()),
                        GroupTopic.namesIn(view, firstId)
                                .filter(group -> InheritedGroups.includes(view, topic, group)))
                .distinct()
                .sorted()
                .toList();
    }

    /** A group may just have been created on another node. */
    private void whenKnown(
            TopicMetadata topic,
            GroupCommand command,
            RoutedRequest request,
            Consumer<TopicMetadata> goOn,
            Runnable otherwise) {
        String name = nameOf(topic, command);
        lookup.ask(
                name,
                answer -> {
                    if (answer == TopicLookup.Answer.NOBODY_KNOWS) {
                        forwarder.refuse(request, Refusals.noQuorum());
                        return;
                    }
                    Optional<TopicMetadata> own = metadata.view().topic(name);
                    long meant = request.pin().groupId();
                    if (meant != 0 && own.filter(found -> found.id() == meant).isEmpty()) {
                        forwarder.refuse(request, changedMeanwhile(command));
                    } else {
                        own.ifPresentOrElse(goOn, otherwise);
                    }
                });
    }

    /** The retry checks the request against the newer metadata. */
    private static RefusedException changedMeanwhile(GroupCommand command) {
        return Reason.CHANGED.refusal(
                "group %s of %s was deleted during the request; try again"
                        .formatted(command.group(), command.topic()));
    }

    private static String nameOf(TopicMetadata topic, GroupCommand command) {
        return new GroupTopic(topic.id(), command.group()).name();
    }

    private static Reply noGroup(GroupCommand command) {
        return new Reply.Err(
                ErrorCode.NO_GROUP,
                "topic %s has no group %s; create it with 'walrus group create' or GROUPSET"
                        .formatted(command.topic(), command.group()));
    }
}
