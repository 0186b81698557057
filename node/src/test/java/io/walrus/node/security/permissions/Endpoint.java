package io.walrus.node.security.permissions;

import io.walrus.metadata.Acl.Resource;
import java.io.IOException;
import java.util.List;

/** Sends requests to a port of the node, and returns the replies as text. */
interface Endpoint {
    String NO_LOGIN = "";
    String PASSWORD = "a-long-password";

    /** Returns whether a request is written in the notation of this port. */
    boolean accepts(String request);

    /** Returns everything that the port serves, according to the node's own code. */
    List<String> routes();

    /** Returns a row's request in each version of the protocol, oldest first. */
    default List<String> versionsOf(String request) {
        return List.of(request);
    }

    String routeOf(String request);

    String send(String user, String request) throws IOException;

    /** Returns the pattern of the reply to a client without a login. */
    String unauthenticated();

    /** Returns the pattern of the reply to a user who lacks a right on this type of resource. */
    String forbidden(Resource resource);

    /** Returns whether a client would repeat the request, as while a coordinator is loading. */
    boolean isRetriable(String reply);
}
