package io.walrus.node.adapter.console;

import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.PasswordToken;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.page.ClientScope;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Need;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What the sender of one request may see and change. Every question consults the rules that are in
 * force, so a revoked login also ends a live feed. Any thread may call.
 */
final class Viewer {

    private final AccessGate gate;
    private final ClientScope scope;
    private final boolean hasPassword;

    private final boolean isLoopback;
    private final boolean isFromAnotherSite;
    private final boolean isBearer;

    /**
     * @param authorization the header of that name
     * @param isLoopback whether the port listens on a loopback address
     * @param site the browser's Sec-Fetch-Site header
     */
    Viewer(
            AccessGate gate,
            @Nullable String authorization,
            boolean isLoopback,
            @Nullable String site) {
        this.gate = gate;
        this.scope = new ClientScope(gate);
        this.hasPassword =
                PasswordToken.parse(ShownToken.in(authorization)).isPresent()
                        || !ShownToken.userIn(authorization).isEmpty();
        this.isBearer = ShownToken.isBearer(authorization);
        this.isLoopback = isLoopback;
        this.isFromAnotherSite = "cross-site".equals(site) || "same-site".equals(site);
    }

    static Viewer of(HttpServerRequest request, AccessGate gate, ConsoleOptions options) {
        return new Viewer(
                gate,
                request.getHeader("Authorization"),
                options.isLoopback(),
                request.getHeader("Sec-Fetch-Site"));
    }

    ClusterQuery.Scope scope() {
        return scope;
    }

    AccessGate gate() {
        return gate;
    }

    /**
     * Returns why the node cannot judge this viewer now. A node with a tokens file still asks for a
     * token.
     */
    Optional<String> outage() {
        return gate.outage()
                .filter(
                        why ->
                                hasPassword
                                        || gate.isIntroduced()
                                        || !gate.control().rules().tokens().wantsToken());
    }

    boolean seesAll() {
        return scope.seesAll() && gate.outage().isEmpty();
    }

    /** Whether the console may be used at all. */
    boolean isSignedIn() {
        return gate.isToken()
                ? seesAll() || gate.mayReadSomeTopic()
                : gate.mayOnCluster(Operation.DESCRIBE)
                        || gate.rights().mayAny(Operation.DESCRIBE, Resource.TOPIC);
    }

    boolean sees(String topic) {
        return scope.sees(topic);
    }

    /** Returns whether the cluster's ACLs decide for this viewer. */
    boolean isUser() {
        return gate.isIntroduced() && !gate.isToken();
    }

    /** Returns whether the viewer is admitted only because the node requires no login. */
    private boolean isGuest() {
        return !gate.control().rules().isEnforced() && gate.name().isEmpty();
    }

    /** Returns why the entries of a topic may not be shown. */
    Optional<String> entriesRefusal(String topic) {
        if (!isLoopback && isGuest()) {
            return Optional.of(
                    "this node hides entries, because it has no tokens and its HTTP port does not"
                            + " listen on a loopback address. To read them here, create a token with"
                            + " 'walrus token', start the nodes with --tokens, and sign in."
                            + " Otherwise, use 'walrus tail'");
        }
        if (TopicKind.of(topic) == TopicKind.TRANSACTIONS && !gate.mayAdministerAll()) {
            return Optional.of(TopicKind.TRANSACTIONS.whyReserved());
        }
        // A browser adds a password that it has stored to the requests of any site.
        if (!isLoopback && isFromAnotherSite) {
            return Optional.of(
                    "entries are not served to a request from another site; open the console"
                            + " directly");
        }
        if (isUser()) {
            return gate.refusal("read entries", List.of(Need.onTopic(Operation.READ, topic)));
        }
        return gate.mayOnTopic(Operation.READ, topic)
                ? Optional.empty()
                : Optional.of(
                        "the token '%s' does not have the 'read' right on topic %s; sign in with a token that has it"
                                .formatted(gate.name(), topic));
    }

    /**
     * Returns the partitions of a topic. A token learns nothing about a topic that it may not see,
     * not even that it exists.
     */
    List<TopicMetadata> partitions(HttpReports reports, String topic) {
        return reports.find(topic)
                .filter(
                        found ->
                                found.topicName().equals(topic)
                                        && !found.isInternal()
                                        && sees(topic))
                .map(found -> reports.partitionsOf(topic))
                .filter(partitions -> !partitions.isEmpty())
                .orElseThrow(this::unknownTopic);
    }

    private RequestRefused unknownTopic() {
        return new RequestRefused(
                404,
                seesAll()
                        ? "unknown topic; it may have been deleted"
                        : "unknown topic; it may have been deleted, or this "
                                + (isUser()
                                        ? "user may not describe it"
                                        : "token may not read it"));
    }

    /** Returns why the viewer may change nothing, whichever rights the token has. */
    Optional<String> whyReadOnly() {
        if (isGuest()) {
            return Optional.of(
                    "the console is read-only, because this node has no tokens; to make changes here, start the nodes with --tokens and sign in");
        }
        // A browser adds a stored password to the requests of any site, but never a bearer token.
        return isBearer
                ? Optional.empty()
                : Optional.of(
                        "basic authentication is read-only; sign in to the console, or send the token as 'Authorization: Bearer TOKEN'");
    }

    /** Returns why an action may not run a command. The rights are those of the client port. */
    Optional<String> refusal(Command command) {
        return whyReadOnly()
                .or(() -> gate.refusal(command).map(reply -> ((Reply.Err) reply).message()));
    }

    /** Describes the viewer to the page. The name is absent without a login. */
    JsonObject toJson() {
        JsonObject json = new JsonObject().put("seesAll", seesAll());
        return isGuest() ? json : json.put("name", gate.name());
    }
}
