package io.walrus.node.security.access;

import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Allows or refuses the requests of one connection.
 *
 * <p>Rules are looked up for every request, so that a token that is taken out of the file ends
 * there. Any thread may call it.
 */
public final class AccessGate {

    private final Supplier<AccessRules> rules;
    private volatile String hash = "";

    /**
     * @param rules those in force at the moment
     */
    public AccessGate(Supplier<AccessRules> rules) {
        this.rules = rules;
    }

    /** Uses the token for later requests; false, without a change, if there is no such token. */
    public boolean introduce(String token) {
        return use(TokenHash.of(token));
    }

    /**
     * Accepts a token with any user name, or a SCRAM user's name and password. The latter costs one
     * key derivation, whether or not the user exists.
     */
    public boolean introduce(String user, String password) {
        if (introduce(password)) {
            return true;
        }
        AccessRules now = rules.get();
        // Clients with a revoked token retry in a loop, and must not cost a derivation each time.
        if (now.users().isEmpty() || NewToken.looksLikeOne(password)) {
            return false;
        }
        ScramVerifier verifier = now.verifierOf(user, ScramVerifier.Mechanism.SHA_256);
        return verifier.matches(password) && introduceProven(user, verifier);
    }

    /** Accepts a user after a proof of the verifier's password, if that is still in force. */
    public boolean introduceProven(String user, ScramVerifier verifier) {
        return use(AccessRules.loginOf(user, verifier));
    }

    private boolean use(String shown) {
        if (rules.get().ofHash(shown).isEmpty()) {
            return false;
        }
        hash = shown;
        return true;
    }

    /** Why not; empty if it may be done. */
    public Optional<Reply> refusal(Command command) {
        AccessRules now = rules.get();
        if (!now.wantsToken() || command.verb().access() == Verb.Access.EVERYBODY) {
            return Optional.empty();
        }
        Optional<Grants> grants = now.ofHash(hash);
        Optional<String> id = command.transactionalId();
        if (grants.isPresent() && id.isPresent() && !grants.get().mayUseTransactionalId(id.get())) {
            return Optional.of(
                    new Reply.Err(
                            ErrorCode.FORBIDDEN,
                            "the token '%s' is not allowed to use the transactional id '%s'; add the id to its 'transactions' in the node's tokens file"
                                    .formatted(grants.get().name(), id.get())));
        }
        return grants.isEmpty()
                ? Optional.of(wantsToken())
                : may(grants.get(), command)
                        ? Optional.empty()
                        : Optional.of(forbidden(grants.get(), command));
    }

    /** Whether the connection has a right on a topic. On a node without tokens, it has all. */
    public boolean may(Right right, String topic) {
        return isGranted(grants -> grants.may(right, topic));
    }

    /** Whether the connection may use a transactional id, and thereby fence its holder. */
    public boolean mayUseTransactionalId(String id) {
        return isGranted(grants -> grants.mayUseTransactionalId(id));
    }

    /** Whether the connection has the read right on any pattern. */
    public boolean mayReadSomeTopic() {
        return isGranted(
                grants -> !grants.patterns().getOrDefault(Right.READ, List.of()).isEmpty());
    }

    /** Whether the connection may read or administer all topics. */
    public boolean maySeeAll() {
        return isGranted(Grants::maySeeAll);
    }

    /** Whether the connection has the admin right on all topics. */
    public boolean mayAdministerAll() {
        return isGranted(Grants::mayMoveNodes);
    }

    /** Whether the connection has a token that is still valid, or needs none. */
    public boolean isIntroduced() {
        return isGranted(grants -> true);
    }

    /** The name of the connection's token, or an empty string if it has no valid one. */
    public String name() {
        return rules.get().ofHash(hash).map(Grants::name).orElse("");
    }

    private boolean isGranted(Predicate<Grants> test) {
        AccessRules now = rules.get();
        return !now.wantsToken() || now.ofHash(hash).filter(test).isPresent();
    }

    /** Which topics the connection may know of. */
    public Predicate<String> visible() {
        AccessRules now = rules.get();
        return now.wantsToken()
                ? topic ->
                        now.ofHash(hash)
                                .map(grants -> !grants.rightsOn(topic).isEmpty())
                                .orElse(false)
                : topic -> true;
    }

    private static boolean may(Grants grants, Command command) {
        return switch (command.verb().access()) {
            case EVERYBODY, TOKEN -> true;
            case ANY_ON_TOPIC -> !grants.rightsOn(topicOf(command)).isEmpty();
            case READ ->
                    grants.may(Right.READ, topicOf(command)) || maySeeSettings(grants, command);
            case WRITE -> grants.may(Right.WRITE, topicOf(command));
            case ADMIN ->
                    grants.may(Right.ADMIN, topicOf(command)) && mayUseDeadLetters(grants, command);
            case ADMIN_ON_ALL -> grants.mayMoveNodes();
            case NODES -> false;
        };
    }

    /** An administrator needs a group's current settings in order to change only some of them. */
    private static boolean maySeeSettings(Grants grants, Command command) {
        return command instanceof GroupCommand.State && grants.may(Right.ADMIN, topicOf(command));
    }

    /** A group creates and writes the topic of its dead letters. */
    private static boolean mayUseDeadLetters(Grants grants, Command command) {
        return !(command instanceof GroupCommand.OfSettings set)
                || grants.may(Right.ADMIN, set.settings().deadLetters());
    }

    private static String topicOf(Command command) {
        return ((Command.OnTopic) command).topic();
    }

    private static Reply wantsToken() {
        return new Reply.Err(
                ErrorCode.UNAUTHORIZED,
                "this node requires a valid token; send AUTH <token> first");
    }

    private static Reply forbidden(Grants grants, Command command) {
        String what =
                command instanceof Command.OnTopic onTopic
                                && command.verb().access() != Verb.Access.ADMIN_ON_ALL
                        ? command.verb() + " on topic " + onTopic.topic()
                        : command.verb() + ", which requires the 'admin' right on *";
        return new Reply.Err(
                ErrorCode.FORBIDDEN,
                "the token '%s' is not allowed to run %s; its rights are set in the node's tokens file"
                        .formatted(grants.name(), what));
    }
}
