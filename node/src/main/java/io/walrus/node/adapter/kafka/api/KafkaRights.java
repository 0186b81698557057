package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.Rights;
import java.util.Collection;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;

/**
 * What a connection may do on the Kafka port, by the rules that are currently in force. Any thread
 * may call.
 *
 * <p>A user needs the operations that Apache Kafka requires. A token differs mainly in two ways: it
 * may always describe the cluster, and its rights on a group follow from its rights on the group's
 * topics.
 *
 * <p>Nodes trust each other, so a handler checks the rights before it forwards anything.
 */
public final class KafkaRights {

    private static final Set<Operation> ON_TOPIC =
            Set.of(
                    Operation.READ,
                    Operation.WRITE,
                    Operation.CREATE,
                    Operation.DELETE,
                    Operation.ALTER,
                    Operation.DESCRIBE,
                    Operation.DESCRIBE_CONFIGS,
                    Operation.ALTER_CONFIGS);
    private static final Set<Operation> ON_GROUP =
            Set.of(
                    Operation.READ,
                    Operation.DELETE,
                    Operation.DESCRIBE,
                    Operation.DESCRIBE_CONFIGS,
                    Operation.ALTER_CONFIGS);
    private static final Set<Operation> ON_GROUP_WITHOUT_ACLS =
            Set.of(Operation.READ, Operation.DELETE, Operation.DESCRIBE);
    private static final Set<Operation> ON_CLUSTER =
            Set.of(
                    Operation.CREATE,
                    Operation.ALTER,
                    Operation.DESCRIBE,
                    Operation.CLUSTER_ACTION,
                    Operation.DESCRIBE_CONFIGS,
                    Operation.ALTER_CONFIGS,
                    Operation.IDEMPOTENT_WRITE);
    private static final Set<Operation> ON_CLUSTER_FOR_ANY_TOKEN =
            Set.of(Operation.DESCRIBE, Operation.DESCRIBE_CONFIGS, Operation.IDEMPOTENT_WRITE);

    private final AccessGate gate;

    public KafkaRights(AccessGate gate) {
        this.gate = gate;
    }

    public AccessGate gate() {
        return gate;
    }

    /** See {@link AccessGate#chargedUser}. */
    public String chargedUser() {
        return gate.chargedUser();
    }

    public boolean isToken() {
        return gate.isToken();
    }

    /** Returns a cheap test of whether the rights may have changed since this call. */
    public BooleanSupplier watch() {
        Rights before = gate.rights();
        return () -> !gate.rights().equals(before);
    }

    /**
     * Returns whether a user's login has ended. Its client may be able to log in again, so a
     * request that was waiting should end with an error that clients retry.
     */
    public boolean mustLogInAgain() {
        return !gate.isIntroduced()
                && gate.login().identity().source() != Identity.Source.TOKENS_FILE;
    }

    public boolean mayOnTopic(Operation operation, String topic) {
        return gate.mayOnTopic(operation, topic);
    }

    public boolean mayRead(String topic) {
        return mayOnTopic(Operation.READ, topic);
    }

    public boolean mayWrite(String topic) {
        return mayOnTopic(Operation.WRITE, topic);
    }

    public boolean mayDescribe(String topic) {
        return mayOnTopic(Operation.DESCRIBE, topic);
    }

    public boolean mayCreate(String topic) {
        return mayOnTopic(Operation.CREATE, topic);
    }

    /** Applies to the names and the regular expression of a ConsumerGroupHeartbeat. */
    public boolean maySubscribe(String topic) {
        return isToken() ? mayRead(topic) : mayDescribe(topic);
    }

    public boolean maySeeProducers(String topic) {
        return isToken() ? mayDescribe(topic) : mayRead(topic);
    }

    public boolean maySeeCommittedOffsets(String topic) {
        return isToken() ? mayRead(topic) || mayAdminister(topic) : mayDescribe(topic);
    }

    public boolean mayDeleteCommittedOffsets(String topic) {
        return isToken() ? mayAdminister(topic) : mayRead(topic);
    }

    private boolean mayAdminister(String topic) {
        return mayOnTopic(Operation.ALTER, topic);
    }

    /** Decides by the group's id alone, which is enough for a user and admits every token. */
    public boolean mayOnGroupId(Operation operation, String group) {
        return mayOnGroup(operation, group, Set::of);
    }

    /** Asks for the group's topics only if the connection uses a token. */
    public boolean mayOnGroup(
            Operation operation, String group, Supplier<Collection<String>> topics) {
        if (!isToken()) {
            return gate.may(operation, Resource.GROUP, group);
        }
        Predicate<String> mayUse =
                switch (operation) {
                    case READ -> this::mayRead;
                    case DESCRIBE, DESCRIBE_CONFIGS -> this::maySeeCommittedOffsets;
                    default -> this::mayAdminister;
                };
        return topics.get().stream().allMatch(mayUse);
    }

    /** A user needs an ACL even for an id that looks like a native client's anonymous one. */
    public boolean mayOnTransactionalId(Operation operation, String id) {
        return isToken()
                ? gate.mayUseTransactionalId(id)
                : gate.may(operation, Resource.TRANSACTIONAL_ID, id);
    }

    /** Any token passes the checks for describing, so they must not guard users, ACLs or quotas. */
    public boolean mayOnCluster(Operation operation) {
        return gate.mayOnCluster(operation)
                || (isToken() && ON_CLUSTER_FOR_ANY_TOKEN.contains(operation));
    }

    public boolean mayAdministerAll() {
        return gate.mayAdministerAll();
    }

    /** Returns whether ListGroups and DescribeLogDirs are unfiltered. */
    public boolean mayListAll() {
        return !isToken() && gate.mayOnCluster(Operation.DESCRIBE);
    }

    public boolean mayProduceIdempotently() {
        return mayOnCluster(Operation.IDEMPOTENT_WRITE)
                || gate.rights().mayAny(Operation.WRITE, Resource.TOPIC);
    }

    /** Throws Kafka's exception unless {@link #mayOnCluster} allows the operation. */
    public void requireOnCluster(Operation operation) {
        if (!mayOnCluster(operation)) {
            throw new ClusterAuthorizationException(
                    explain(
                            operation,
                            "the cluster",
                            "this requires the 'admin' right on all topics; rights are set in the node's tokens file"));
        }
    }

    public GroupAuthorizationException refusalOnGroup(Operation operation, String group) {
        return new GroupAuthorizationException(
                explain(
                        operation,
                        "group " + group,
                        "this token lacks the right for a topic that group %s reads or has offsets in; use another token or group id"
                                .formatted(group)));
    }

    public TransactionalIdAuthorizationException refusalOnTransactionalId(Operation operation) {
        return new TransactionalIdAuthorizationException(
                explain(
                        operation,
                        "this transactional id",
                        "expected a transactional id that this token may use; add the id to its 'transactions' in the node's tokens file"));
    }

    /** Returns the message of a refusal, which names the missing ACL unless a token is refused. */
    public String explain(Operation operation, String resource, String forToken) {
        return isToken()
                ? forToken
                : "%s needs an ACL that allows %s on %s; 'walrus acl check' shows which rule decides"
                        .formatted(gate.login().identity().principal(), operation, resource);
    }

    /** Returns Kafka's bit set of the authorized operations. */
    public int operationsOnTopic(String topic) {
        return bitsOf(ON_TOPIC, operation -> mayOnTopic(operation, topic));
    }

    /** Returns Kafka's bit set of the operations on a group that {@code isAllowed} accepts. */
    public int operationsOnGroup(Predicate<Operation> isAllowed) {
        return bitsOf(
                isToken() || gate.isUnrestricted() ? ON_GROUP_WITHOUT_ACLS : ON_GROUP, isAllowed);
    }

    /** Returns Kafka's bit set, which is empty for a client that may not describe the cluster. */
    public int operationsOnCluster() {
        return mayOnCluster(Operation.DESCRIBE) ? bitsOf(ON_CLUSTER, this::mayOnCluster) : 0;
    }

    private static int bitsOf(Set<Operation> operations, Predicate<Operation> isAllowed) {
        return operations.stream()
                .filter(isAllowed)
                .mapToInt(operation -> 1 << AclOperation.valueOf(operation.name()).code())
                .sum();
    }
}
