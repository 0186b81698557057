package io.walrus.metadata.raft.transport;

import java.util.Set;

/** The names of the messages that are our own; the library's go by their class names. */
public final class PortNames {
    static final String CHALLENGE = "walrus.challenge";
    static final String HELLO = "walrus.hello";
    static final String TLS = "walrus.tls";
    public static final String CLUSTER = "walrus.cluster";
    public static final String NAME = "walrus.name";
    public static final String MEMBERS = "walrus.members";
    public static final String JOIN = "walrus.join";
    public static final String LEAVE = "walrus.leave";
    public static final String RETIRE = "walrus.retire";
    public static final String EXPEL = "walrus.expel";
    public static final String EXPEL_UNNEEDED = "walrus.expel-unneeded";
    public static final String GOSSIP = "walrus.gossip";
    public static final String PROPOSE = "walrus.propose";
    public static final String HEARTBEAT = "walrus.heartbeat";
    public static final String EARLIER_LEADER = "walrus.earlier-leader";
    public static final String LOG_REPORT = "walrus.log-report";
    public static final String IS_MEMBER = "walrus.belonging";
    public static final String TRANSFER = "walrus.transfer";

    private static final Set<String> FOR_GUESTS = Set.of(CLUSTER, NAME, MEMBERS, JOIN, IS_MEMBER);

    private PortNames() {}

    static boolean forGuests(String name) {
        return FOR_GUESTS.contains(name);
    }
}
