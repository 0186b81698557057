package io.walrus.node.security.access;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import java.util.ArrayList;
import java.util.List;

/** What a token may do to a topic or a transactional id. */
public enum Right {
    /** Reads entries, takes them under a cursor, moves cursors. */
    READ,
    /** Appends entries. */
    WRITE,
    /** Creates, rolls over and deletes topics; on all topics ({@code *}) also moves nodes. */
    ADMIN,
    /** Uses transactional ids, and fences their holders. Its patterns match ids, not topics. */
    TRANSACTIONS;

    /** Returns the ACLs that grant this right on a pattern. */
    List<Acl> aclsOf(String user, String pattern) {
        List<Operation> operations =
                switch (this) {
                    case READ -> List.of(Operation.READ, Operation.DESCRIBE_CONFIGS);
                    case WRITE -> List.of(Operation.WRITE, Operation.DESCRIBE_CONFIGS);
                    case ADMIN ->
                            List.of(
                                    Operation.CREATE,
                                    Operation.DELETE,
                                    Operation.ALTER,
                                    Operation.ALTER_CONFIGS);
                    case TRANSACTIONS -> List.of(Operation.ALL);
                };
        Resource resource = this == TRANSACTIONS ? Resource.TRANSACTIONAL_ID : Resource.TOPIC;
        var acls = new ArrayList<Acl>();
        operations.forEach(operation -> acls.add(Acl.allow(user, operation, resource, pattern)));
        if (this == ADMIN && pattern.equals(Acl.WILDCARD)) {
            acls.add(Acl.allow(user, Operation.ALL, Resource.CLUSTER, Acl.CLUSTER_NAME));
            acls.addAll(TRANSACTIONS.aclsOf(user, pattern));
        }
        return acls;
    }

    /** As it stands in a tokens file. */
    String word() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
