package io.walrus.node.security.access;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import org.jspecify.annotations.Nullable;

/** What one client may do under one version of the rules. Immutable. */
public interface Rights {
    Rights ALL = new Uniform(new Decision(true, null));
    Rights NONE = new Uniform(new Decision(false, null));

    /**
     * The answer to a request.
     *
     * @param rule the ACL that decides, or null if none applies
     */
    record Decision(boolean isAllowed, @Nullable Acl rule) {}

    Decision decide(Operation operation, Resource resource, String name);

    /** Returns whether the operation is allowed on every name, which any denial rules out. */
    boolean mayAll(Operation operation, Resource resource);

    /** Returns whether there is a name on which the operation is allowed. */
    boolean mayAny(Operation operation, Resource resource);

    /** Gives every request the same answer. */
    record Uniform(Decision decision) implements Rights {
        @Override
        public Decision decide(Operation operation, Resource resource, String name) {
            return decision;
        }

        @Override
        public boolean mayAll(Operation operation, Resource resource) {
            return decision.isAllowed();
        }

        @Override
        public boolean mayAny(Operation operation, Resource resource) {
            return decision.isAllowed();
        }
    }
}
