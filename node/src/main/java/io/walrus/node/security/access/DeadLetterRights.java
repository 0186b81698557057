package io.walrus.node.security.access;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a group's default dead-letter topic, {@code TOPIC.GROUP.dead}, from being a way into
 * someone else's topic. That topic needs no ACL, but a user chooses the name of its group.
 */
public final class DeadLetterRights {

    private static final String SUFFIX = ".dead";

    private final AccessGate gate;
    private final ClusterMetadata view;
    private final String source;
    private final String letters;
    private final Optional<TopicMetadata> group;

    private DeadLetterRights(
            AccessGate gate,
            ClusterMetadata view,
            Partition partition,
            String name,
            String letters) {
        this.gate = gate;
        this.view = view;
        this.source = partition.topic();
        this.letters = letters;
        this.group =
                stateOf(view, source, name).or(() -> stateOf(view, partition.storedName(), name));
    }

    public static String defaultOf(String topic, String name) {
        return Partition.of(topic).topic() + "." + name + SUFFIX;
    }

    static boolean isDefault(String topic, String name, String letters) {
        return letters.equals(defaultOf(topic, name));
    }

    /** Returns why the group with this name may not use a dead-letter topic after all. */
    public static Optional<String> refusal(
            AccessGate gate, ClusterMetadata view, String topic, String name, String letters) {
        if (gate.isToken() || !isDefault(topic, name, letters)) {
            return Optional.empty();
        }
        List<Need> needs = List.of(Need.onTopic(Operation.WRITE, letters));
        var rights = new DeadLetterRights(gate, view, Partition.of(topic), name, letters);
        return gate.refusal("use a dead-letter topic that is not the group's own", needs)
                .filter(missing -> rights.isForeign())
                .map(
                        why ->
                                why
                                        + ". Otherwise, choose another name for the group or its dead-letter topic");
    }

    private boolean isForeign() {
        return gate.control().rules().hasWriterOutside(letters, source)
                || view.topic(letters).filter(this::wasCreatedForAnother).isPresent()
                || isDefaultOfAnother();
    }

    /** An administrator may prepare the topic for a group, and then lets its user see it. */
    private boolean wasCreatedForAnother(TopicMetadata topic) {
        String creator = topic.creator();
        if (creator.equals(Shares.EXEMPT)) {
            return group.isEmpty()
                    && view.featureLevel() >= FeatureLevel.OWNERSHIP
                    && !gate.mayAdministerAll()
                    && !gate.mayOnTopic(Operation.DESCRIBE, letters);
        }
        return !creator.equals(gate.login().identity().user())
                && group.filter(own -> own.creator().equals(creator)).isEmpty();
    }

    /**
     * Both parts may contain dots, so {@code a.b.c.dead} is the default of two groups. The longer
     * topic has the better claim, unless the other group was there first.
     */
    private boolean isDefaultOfAnother() {
        String pair = letters.substring(0, letters.length() - SUFFIX.length());
        long ownId = group.map(TopicMetadata::id).orElse(Long.MAX_VALUE);
        for (int dot = pair.indexOf('.'); dot >= 0; dot = pair.indexOf('.', dot + 1)) {
            String topic = pair.substring(0, dot);
            String name = pair.substring(dot + 1);
            Optional<TopicMetadata> rival =
                    dot > source.length() ? view.topic(topic) : stateOf(view, topic, name);
            List<Need> toUseIt =
                    List.of(
                            Need.onTopic(Operation.READ, topic),
                            Need.onGroup(Operation.READ, name));
            if (rival.filter(one -> one.id() < ownId).isPresent()
                    && Need.firstMissing(gate.rights(), toUseIt) != null) {
                return true;
            }
        }
        return false;
    }

    private static Optional<TopicMetadata> stateOf(
            ClusterMetadata view, String partition, String group) {
        return view.topic(partition)
                .flatMap(known -> view.topic(new GroupTopic(known.id(), group).name()));
    }
}
