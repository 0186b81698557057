package io.walrus.node.observe.page;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.security.access.AccessGate;

/**
 * What a client's rights let it see in a page. A token sees what belongs to the topics that it may
 * read, and a user what it may describe.
 */
public final class ClientScope implements ClusterQuery.Scope {
    private final AccessGate gate;

    public ClientScope(AccessGate gate) {
        this.gate = gate;
    }

    @Override
    public boolean seesAll() {
        return gate.maySeeAll();
    }

    @Override
    public boolean sees(String topic) {
        return gate.isToken()
                ? gate.mayOnTopic(Operation.READ, topic) || seesAll()
                : gate.mayOnTopic(Operation.DESCRIBE, topic);
    }

    @Override
    public boolean seesGroup(String name) {
        return gate.may(Operation.DESCRIBE, Resource.GROUP, name);
    }

    @Override
    public boolean owns(String transactionalId) {
        return gate.isToken()
                ? gate.mayUseTransactionalId(transactionalId)
                : gate.may(Operation.DESCRIBE, Resource.TRANSACTIONAL_ID, transactionalId);
    }

    @Override
    public boolean seesOtherIds() {
        return gate.isToken();
    }
}
