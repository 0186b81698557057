package io.walrus.node.security.access;

import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.AuditEvent.Client;
import io.walrus.node.security.tls.ClientCertificates;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.logging.AuditSink;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Records who changed rights, ran a destructive command or failed to log in. Any thread may call,
 * and no method blocks.
 *
 * <p>It records nothing until it is started. The log of a trusted gate never is, so a forwarded
 * request appears only on the node of its client.
 */
public final class AuditLog {
    /** The outcome of an action that took effect. */
    public static final String OK = "ok";

    /** Starts the outcome of an action that may have taken effect. */
    public static final String UNKNOWN = "unknown: ";

    private volatile Optional<AuditQueue> queue = Optional.empty();

    /** Starts recording. The sink may block the scheduler's thread. */
    public void start(int node, AuditSink sink, Scheduler thread) {
        queue = Optional.of(new AuditQueue(node, sink, thread));
    }

    /**
     * Records an action, which must not contain a secret.
     *
     * @param outcome {@link #OK}, {@link #UNKNOWN} and a reason, or why the action was refused
     */
    public void record(Login login, String action, String outcome) {
        add(Client.of(login.identity().user(), login.origin()), "commands", action, outcome);
    }

    /** Records a failed login. The user is empty unless the client named a known one. */
    public void refusedLogin(Origin origin, LoginMethod method, String user, String reason) {
        add(Client.of(user, origin), "logins", "log in with " + method, reason);
    }

    /** Records a failed TLS handshake, if the client's certificate was the reason. */
    public void failedHandshake(String listener, Throwable failure) {
        ClientCertificates.ifRefused(
                failure,
                (host, reason) ->
                        refusedLogin(
                                new Origin(listener, Set.of(), host, Optional.empty()),
                                LoginMethod.CERTIFICATE,
                                "",
                                reason));
    }

    /** Records a caller of the Raft port that has failed to prove itself. */
    public void refusedNode(String host, String reason) {
        refusedAttempt(Origin.of(host), "log in as a node", reason);
    }

    /** Records an attempt that used none of the {@linkplain LoginMethod methods} of clients. */
    void refusedAttempt(Origin origin, String action, String reason) {
        add(Client.of("", origin), "logins", action, reason);
    }

    /** Records an action that no client asked for. */
    public void recordOfNode(String action, String outcome) {
        add(Client.NONE, "actions of the node", action, outcome);
    }

    /** Returns the outcome that an error stands for. */
    public static String outcomeOf(Reply.Err err) {
        return (err.code().mayHaveHappened() ? UNKNOWN : "") + err.code() + ": " + err.message();
    }

    /** Writes the pending events and summaries. The stage waits as long as the sink does. */
    public CompletionStage<Void> flush() {
        return queue.map(AuditQueue::flush).orElseGet(CompletableFuture::allOf);
    }

    private void add(Client client, String kind, String action, String outcome) {
        queue.ifPresent(started -> started.add(client, kind, action, outcome));
    }
}
