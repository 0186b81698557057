package io.walrus.metadata;

/** The result of a proposal: applied, refused, or not yet known. */
public sealed interface Outcome {

    /**
     * The command is part of the replicated state and is durable on a majority.
     *
     * @param version the version of the state immediately after the command
     * @param changed false if the state already matched the command
     */
    record Applied(long version, boolean changed) implements Outcome {}

    /**
     * The command has not taken effect and never will.
     *
     * @param code the kind of refusal
     * @param expected what the command expected
     * @param found what was found instead
     */
    record Refused(RefusalCode code, String expected, String found) implements Outcome {
        /** Returns a one-line description for an error reply or a log. */
        public String message() {
            return code + ": expected " + expected + ", found " + found;
        }
    }

    /**
     * No response arrived in time, so the command may have taken effect or may still do so. Before
     * you repeat it, check {@link ClusterMetadata#outcomeOf(ProposalId)} or look for its effect.
     */
    record Unknown(ProposalId id, String detail) implements Outcome {}

    /** Returns whether the command is known to have been applied. */
    default boolean isApplied() {
        return this instanceof Applied;
    }
}
