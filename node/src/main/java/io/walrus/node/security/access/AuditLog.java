package io.walrus.node.security.access;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;

/** Records who changed rights, ran a destructive command or failed to log in. Thread-safe. */
public final class AuditLog {
    private static final System.Logger LOG = System.getLogger("io.walrus.audit");

    /**
     * Records an action, which must not contain a secret.
     *
     * @param outcome {@code ok}, or why the action failed
     */
    public void record(Login login, String action, String outcome) {
        write(login.identity().user(), login.origin(), action, outcome);
    }

    /** Records a failed login. The user is empty unless the client named a known one. */
    public void refusedLogin(Origin origin, LoginMethod method, String user, String reason) {
        write(user, origin, "log in with " + method, reason);
    }

    private static void write(String user, Origin origin, String action, String outcome) {
        LOG.log(
                System.Logger.Level.INFO,
                JsonNodeFactory.instance
                        .objectNode()
                        .put("user", user)
                        .put("host", origin.host())
                        .put("action", action)
                        .put("outcome", outcome));
    }
}
