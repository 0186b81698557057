package io.walrus.internal.store;

import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/** Opens the store at a location that a user has named: a directory, or s3://BUCKET/PREFIX. */
public final class ObjectStores {
    /** A mistyped URL must not become the name of a local directory. */
    private static final Pattern SCHEME = Pattern.compile("(?i)\\s*(s3:/|[a-z][a-z0-9+.-]+://)");

    private ObjectStores() {}

    /** Returns whether a location is a path rather than a URL. */
    public static boolean isDirectory(String location) {
        return !SCHEME.matcher(location).lookingAt();
    }

    /**
     * Returns the spelling of a location that all nodes share. It contains no secret.
     *
     * @throws IllegalArgumentException if the location is invalid. Do not print such a location,
     *     because it may contain a secret.
     */
    public static String normalize(String location) {
        return isDirectory(location)
                ? Path.of(location).toAbsolutePath().normalize().toString()
                : S3Location.parse(location).toString();
    }

    /** Returns whether two normalized locations differ at most in their parameters. */
    public static boolean holdSameObjects(String one, String other) {
        return one.equals(other)
                || (!isDirectory(one)
                        && !isDirectory(other)
                        && S3Location.parse(one).url().equals(S3Location.parse(other).url()));
    }

    /**
     * Opens a store without sending a request.
     *
     * @param environment the variables that configure a bucket's client
     * @throws IllegalArgumentException if the location is invalid
     */
    public static ObjectStore open(String location, Map<String, String> environment)
            throws IOException {
        return open(location, environment, OutageRetries.none());
    }

    /** Likewise, for a command that can wait until a bucket's outage ends. */
    public static ObjectStore open(
            String location, Map<String, String> environment, OutageRetries retries)
            throws IOException {
        if (isDirectory(location)) {
            return new DirectoryStore(Path.of(location));
        }
        S3Location bucket = S3Location.parse(location);
        // Maven leaves the SDK on the class path of a modular application that does not require it.
        Module client = ObjectStores.class.getModule();
        client.addReads(client.getClassLoader().getUnnamedModule());
        try {
            return S3Store.open(bucket, environment, retries);
        } catch (NoClassDefFoundError missing) {
            throw new StoreException(
                    Kind.REFUSED,
                    bucket.url()
                            + " needs the AWS SDK, but "
                            + missing.getMessage()
                            + " was not found; add the dependencies s3, sts and"
                            + " url-connection-client of software.amazon.awssdk, and on the module"
                            + " path also --add-modules ALL-MODULE-PATH,java.se");
        }
    }
}
