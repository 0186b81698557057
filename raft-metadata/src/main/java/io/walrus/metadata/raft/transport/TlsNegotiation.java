package io.walrus.metadata.raft.transport;

/**
 * Decides whether the next connection to one address uses TLS, and reports why it cannot.
 *
 * <p>Where TLS is optional, a member falls back to plain text if the handshake keeps failing. The
 * certificates of an upgraded cluster need not name its Raft hosts, and it must keep working.
 *
 * <p>Thread-safe. The instance's lock guards its fields.
 */
final class TlsNegotiation {
    private static final System.Logger LOG = System.getLogger(TlsNegotiation.class.getName());

    /** A single failure may only mean that the other member is stopping. */
    private static final int FAILURES_MAX = 2;

    private static final String CHECK_CERTIFICATES =
            "Each node's --tls-cert file must contain the other's certificate, so during a renewal"
                    + " it needs both the old and the new one. With --tls-ca, both certificates must"
                    + " be from that authority and name their Raft hosts";

    private final PortSecurity security;
    private final String address;
    private int failures;
    private String lastFailure = "";
    private String lastWarning = "";

    /** What the caller does after the first frame of a connection. */
    sealed interface Step {
        record StartTls() implements Step {}

        record StayPlain() implements Step {}

        record GiveUp(String why) implements Step {}
    }

    TlsNegotiation(PortSecurity security, String address) {
        this.security = security;
        this.address = address;
    }

    /** The other member accepts only TLS, and has sent this text for callers that lack it. */
    synchronized Step whenRequired(String refusal) {
        return security.tls().isPresent() ? new Step.StartTls() : giveUp("refused: " + refusal);
    }

    /** The other member accepts plain text, and may offer TLS too. */
    synchronized Step whenChallenged(boolean offersTls) {
        if (security.requiresTls()) {
            return offersTls
                    ? new Step.StartTls()
                    : giveUp(
                            "this node requires TLS on the Raft port, but the other node does not"
                                    + " offer it. Start that node with this release, --tls-cert and"
                                    + " --raft-tls optional, or start this one with --raft-tls"
                                    + " optional");
        }
        if (!offersTls || security.tls().isEmpty()) {
            return new Step.StayPlain();
        }
        if (failures < FAILURES_MAX) {
            return new Step.StartTls();
        }
        failures = 0;
        warn("Raft traffic to " + address + " is not encrypted, because " + lastFailure);
        return new Step.StayPlain();
    }

    /** Notes a failed handshake, and returns its description with advice. */
    synchronized String failed(String why) {
        failures = Math.min(failures + 1, FAILURES_MAX + 1);
        lastFailure = "the TLS handshake failed (" + why + "). " + CHECK_CERTIFICATES;
        if (keepsFailing()) {
            giveUp(lastFailure);
        }
        return lastFailure;
    }

    /** Returns whether handshakes keep failing, and one of the members rules out plain text. */
    synchronized boolean keepsFailing() {
        return failures > FAILURES_MAX;
    }

    synchronized void succeeded() {
        failures = 0;
        if (!lastWarning.isEmpty()) {
            lastWarning = "";
            LOG.log(System.Logger.Level.INFO, "Raft traffic to {0} is now encrypted", address);
        }
    }

    private Step giveUp(String why) {
        warn("Cannot connect to the Raft port at " + address + ": " + why);
        return new Step.GiveUp(why);
    }

    /** A connection is retried many times a second, so each problem is logged once. */
    private void warn(String warning) {
        if (!warning.equals(lastWarning)) {
            lastWarning = warning;
            LOG.log(System.Logger.Level.WARNING, warning);
        }
    }
}
