package io.walrus.node.security.access;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides the requests of one connection, for the native protocol, the Kafka port and the console.
 *
 * <p>Every question consults the current rules, so a change applies to open connections at once.
 * Any thread may call.
 */
public final class AccessGate {
    /** The rights that follow from one version of the rules and one login. */
    private record Resolved(AccessRules rules, Identity identity, Optional<Rights> rights) {}

    private final AccessControl control;
    private final Login login;
    private volatile @Nullable Resolved resolved;

    AccessGate(AccessControl control, Login login) {
        this.control = control;
        this.login = login;
    }

    /** Returns a gate without rules or quotas, for other nodes and for the node's own process. */
    public static AccessGate trusted() {
        return AccessControl.of(Tokens::open).newGate(Origin.of(""));
    }

    public AccessControl control() {
        return control;
    }

    public Login login() {
        return login;
    }

    /**
     * Returns the current rights, which are the same object until the rules or the login change.
     */
    public Rights rights() {
        return resolve().orElse(Rights.NONE);
    }

    /** Returns whether the connection has a login that is still valid, or needs none. */
    public boolean isIntroduced() {
        return resolve().isPresent();
    }

    // An unchanged value is the same object, and comparing contents would slow every request.
    @SuppressWarnings("ReferenceEquality")
    private Optional<Rights> resolve() {
        AccessRules rules = control.rules();
        Identity identity = login.identity();
        Resolved known = resolved;
        if (known == null || known.rules != rules || known.identity != identity) {
            known = new Resolved(rules, identity, rules.rightsOf(identity, login.origin()));
            resolved = known;
        }
        return known.rights;
    }

    /** Returns whether no rule applies to the connection, as on a node without any. */
    public boolean isUnrestricted() {
        return rights().equals(Rights.ALL);
    }

    /** Returns whether the rights are those of a valid entry in the tokens file. */
    public boolean isToken() {
        return login.identity().source() == Identity.Source.TOKENS_FILE && isIntroduced();
    }

    /** Returns the refusal of a native request, or empty if it is allowed. */
    public Optional<Reply> refusal(Command command) {
        return VerbRights.refusal(this, command.unpinned());
    }

    /** Returns why a user may not do something, such as "move a group", or empty if it may. */
    public Optional<String> refusal(String action, List<Need> needs) {
        return Optional.ofNullable(Need.firstMissing(rights(), needs))
                .map(missing -> explain(action, missing));
    }

    /** Describes the refusal of an action to a user who lacks a right. */
    String explain(String action, Need missing) {
        return "the user '%s' is not allowed to %s, which requires %s; 'walrus acl check' shows which rule decides"
                .formatted(login.identity().user(), action, missing);
    }

    /**
     * Returns why the node cannot decide this client's requests now. An adapter must ask this
     * first, and answer in a way that makes the client retry.
     */
    public Optional<String> outage() {
        Optional<String> outage = control.outage();
        return outage.isPresent() && dependsOnPolicy() ? outage : Optional.empty();
    }

    /** A node that knows of no rules stays open, so that it can be monitored without a quorum. */
    private boolean dependsOnPolicy() {
        return !isToken() && (!isUnrestricted() || control.rules().hasPolicy());
    }

    public boolean may(Operation operation, Resource resource, String name) {
        return rights().decide(operation, resource, name).isAllowed();
    }

    /**
     * Takes the name of a topic or of one of its partitions. A user needs further rights for an
     * internal topic.
     */
    public boolean mayOnTopic(Operation operation, String name) {
        Need need = Need.onTopic(operation, name);
        if (need.missingIn(rights()) == null) {
            return true;
        }
        return isToken() && may(operation, Resource.TOPIC, Objects.requireNonNull(need.name()));
    }

    public boolean mayDeleteTopic(String name) {
        Rights rights = rights();
        return isToken()
                ? mayOnTopic(Operation.DELETE, name)
                : Need.firstMissing(rights, Need.toDeleteTopic(rights, name)) == null;
    }

    public boolean mayOnCluster(Operation operation) {
        return may(operation, Resource.CLUSTER, Acl.CLUSTER_NAME);
    }

    /** Returns whether the connection may use a transactional id, and thereby fence its holder. */
    public boolean mayUseTransactionalId(String id) {
        if (may(Operation.WRITE, Resource.TRANSACTIONAL_ID, id)) {
            return true;
        }
        return TransactionalProducer.isAnonymous(id) && (isToken() || mayUseRandomId(id));
    }

    /** A random id fences no other producer, so a right on any topic is enough. */
    private boolean mayUseRandomId(String id) {
        Rights rights = rights();
        return !new Need(Operation.WRITE, Resource.TRANSACTIONAL_ID, id).isDeniedBy(rights)
                && (rights.mayAny(Operation.WRITE, Resource.TOPIC) || mayReadSomeTopic());
    }

    public boolean mayReadSomeTopic() {
        return rights().mayAny(Operation.READ, Resource.TOPIC);
    }

    /** Returns whether the connection may see the names, counts and addresses of everything. */
    public boolean maySeeAll() {
        Rights rights = rights();
        return isToken()
                ? mayAdministerAll() || rights.mayAll(Operation.READ, Resource.TOPIC)
                : Need.firstMissing(rights, Need.OVERVIEW) == null;
    }

    /** Returns whether the reports that any token may read must omit the affairs of other teams. */
    public boolean isConfined() {
        return !isToken() && !maySeeAll();
    }

    /** Returns whether the connection may manage the cluster's nodes, users and ACLs. */
    public boolean mayAdministerAll() {
        return mayOnCluster(Operation.ALTER);
    }

    /** Returns the user whose {@linkplain Shares share} of a limit the connection uses. */
    public String chargedUser() {
        Identity identity = login.identity();
        boolean isOpen = identity.source() == Identity.Source.NONE && !control.rules().isEnforced();
        return isOpen || mayAdministerAll() ? Shares.EXEMPT : identity.user();
    }

    /**
     * Returns a test for the topics that the connection may know of, in which {@code *} stands for
     * all.
     */
    public Predicate<String> visible() {
        return topic ->
                topic.equals(Acl.WILDCARD)
                        ? rights().mayAll(Operation.DESCRIBE, Resource.TOPIC)
                        : mayOnTopic(Operation.DESCRIBE, topic);
    }

    /** Returns the name of the connection's user or token, or an empty string if it has none. */
    public String name() {
        Identity identity = login.identity();
        return switch (identity.source()) {
            case NONE -> "";
            case TOKENS_FILE ->
                    control.rules()
                            .tokens()
                            .ofHash(identity.credential())
                            .map(Tokens.Entry::name)
                            .orElse("");
            default -> identity.user();
        };
    }
}
