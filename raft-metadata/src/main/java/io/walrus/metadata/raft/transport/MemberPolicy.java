package io.walrus.metadata.raft.transport;

/** Whom a connection may be held with. Any thread, no blocking. */
public interface MemberPolicy {

    /** Who this member is right now. */
    Hello.Self self();

    /** How far somebody with that proved hello is trusted. */
    Access accessOf(Hello hello);

    /**
     * Whether the speaker of a proved hello is still the member that its Raft name stands for. This
     * can end while a connection is open, when another store replaces it.
     */
    default boolean isCurrent(Hello hello) {
        return accessOf(hello) != Access.GUEST;
    }

    /** Where the member with that name in the Raft group can be called, {@code host:port}. */
    String addressOf(String raftName);

    /** Somebody of this member's cluster has proved itself, on whichever side. */
    void heard(Hello hello);

    /** A member of another cluster has called, proved itself, and was refused. */
    void foreignMemberCalled(Hello foreignMember);

    /** A member of another cluster has answered a call, and proved itself. */
    default void foreignMemberAnswered(Hello foreignMember) {}

    /**
     * A member has accepted an append from this one as its leader.
     *
     * @param storedIndex the last entry of the append, or 0 if it had none
     */
    default void replicated(String raftName, long term, long storedIndex, long committedIndex) {}

    /** What a proved hello is good for. */
    enum Access {
        /** Everything. */
        MEMBER,
        /**
         * Asking to be let in, or whether it is still in; nothing else. A member is one too until
         * it is known at its new address.
         */
        GUEST,
        /** Only the answer to its hello, which reports that its directory is an old copy. */
        OUTDATED,
        /** Nothing yet: this member cannot judge a hello before it has loaded its directory. */
        NOT_YET,
        /** Nothing: its release does not understand what the cluster uses. */
        TOO_OLD,
        /** Nothing: another cluster. */
        STRANGER
    }
}
