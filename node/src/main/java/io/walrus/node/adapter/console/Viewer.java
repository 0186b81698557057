package io.walrus.node.adapter.console;

import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Origin;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What the sender of one request may see and change. Every question consults the rules that are in
 * force, so a revoked token also ends a live feed. Any thread may call.
 */
final class Viewer implements ClusterQuery.Scope {

    private final AccessGate gate;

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
        String token = ShownToken.in(authorization);
        this.isBearer = ShownToken.isBearer(authorization);
        this.isLoopback = isLoopback;
        this.isFromAnotherSite = "cross-site".equals(site) || "same-site".equals(site);
        gate.login().introduce(token);
    }

    static Viewer of(HttpServerRequest request, AccessControl rules, ConsoleOptions options) {
        return new Viewer(
                rules.newGate(Origin.of(request.remoteAddress().hostAddress())),
                request.getHeader("Authorization"),
                options.isLoopback(),
                request.getHeader("Sec-Fetch-Site"));
    }

    @Override
    public boolean seesAll() {
        return gate.maySeeAll();
    }

    /** Whether the console may be used at all. */
    boolean isSignedIn() {
        return seesAll() || gate.mayReadSomeTopic();
    }

    @Override
    public boolean sees(String topic) {
        return gate.mayOnTopic(Operation.READ, topic) || seesAll();
    }

    @Override
    public boolean owns(String transactionalId) {
        return gate.mayUseTransactionalId(transactionalId);
    }

    /** Returns why the entries of a topic may not be shown. */
    Optional<String> entriesRefusal(String topic) {
        if (!isLoopback && !gate.control().rules().isEnforced()) {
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
                        : "unknown topic; it may have been deleted, or this token may not read it");
    }

    /** Returns why the viewer may change nothing, whichever rights the token has. */
    Optional<String> whyReadOnly() {
        if (!gate.control().rules().isEnforced()) {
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
                .or(
                        () ->
                                gate.refusal(command.unpinned())
                                        .map(reply -> ((Reply.Err) reply).message()));
    }

    AccessGate gate() {
        return gate;
    }

    /** Describes the viewer to the page. The token's name is absent on a node without tokens. */
    JsonObject toJson() {
        JsonObject json = new JsonObject().put("seesAll", seesAll());
        return gate.control().rules().isEnforced() ? json.put("name", gate.name()) : json;
    }
}
