package io.walrus.metadata.raft.transport;

import io.walrus.metadata.FeatureLevel;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A call to another member got no answer. Whether it was carried out is in {@link
 * #mayHaveHappened()}.
 */
public final class PortException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * The refusal that a node without a cluster sends to another one. Callers match on it, so it
     * must not change.
     */
    static final String NO_CLUSTER = "that node has not joined a cluster yet";

    private static final Pattern LEVEL = Pattern.compile("at feature level (\\d{1,9}), ");

    private final Kind kind;

    /** How a call failed. */
    public enum Kind {
        /** Never left this node, or the other side refused to look at it. */
        NOT_SENT,
        /** Never left this node: the other side runs a release that does not understand it. */
        TOO_OLD,
        /** The other side answered that it failed. */
        FAILED,
        /** No answer in time, or the connection broke: it may have happened. */
        NO_ANSWER
    }

    PortException(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    public boolean mayHaveHappened() {
        return kind == Kind.NO_ANSWER;
    }

    /**
     * Returns whether the other node accepted the secret and answered that it belongs to no
     * cluster.
     */
    public boolean isFromNodeWithoutCluster() {
        return String.valueOf(getMessage()).endsWith(NO_CLUSTER);
    }

    /** The answer of a node that belongs to no cluster. */
    static String noCluster(int featureLevel) {
        return "at feature level %s, %s".formatted(featureLevel, NO_CLUSTER);
    }

    /** Returns the feature level that such a node supports. Version 0.2.0 does not state it. */
    public int featureLevelOfNode() {
        Matcher stated = LEVEL.matcher(String.valueOf(getMessage()));
        return stated.find() ? Integer.parseInt(stated.group(1)) : FeatureLevel.OPERATIONS;
    }
}
