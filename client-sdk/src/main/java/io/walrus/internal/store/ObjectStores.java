package io.walrus.internal.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Opens the store at a location that a user has named. */
public final class ObjectStores {
    private ObjectStores() {}

    /** Returns the spelling of a location that all nodes share. */
    public static String normalize(String location) {
        return Path.of(location).toAbsolutePath().normalize().toString();
    }

    /**
     * Opens a store without sending a request.
     *
     * @param environment the variables that configure a bucket's client
     */
    public static ObjectStore open(String location, Map<String, String> environment)
            throws IOException {
        return new DirectoryStore(Path.of(location));
    }
}
