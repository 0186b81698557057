package io.walrus.cli.backup;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * One command's lock on a backup in a bucket.
 *
 * <p>A command creates an object of its own, and then lists those of the others. Of two commands,
 * at least one therefore sees the other, and gives up. No key is used twice, so a command may
 * delete its object even if it does not know whether that was created.
 *
 * <p>A lock never expires, because a paused prune could then delete a newer snapshot's blocks.
 */
final class BucketLock {

    static final String PREFIX = "locks/";
    private static final Pattern KEY =
            Pattern.compile(PREFIX + "(read|backup|prune)-[0-9a-f-]{36}");
    private static final int HOLDER_BYTES_MAX = 512;

    private final ObjectStore store;
    private final String key;

    private BucketLock(ObjectStore store, String key) {
        this.store = store;
        this.key = key;
    }

    /** Returns a lock that is not created yet. */
    static BucketLock of(ObjectStore store, BackupLocation.Use use) {
        return new BucketLock(
                store, PREFIX + use.name().toLowerCase(Locale.ROOT) + "-" + UUID.randomUUID());
    }

    static List<BucketLock> allIn(ObjectStore store) throws IOException {
        return store.list(PREFIX).stream()
                .map(Item::key)
                .filter(KEY.asMatchPredicate())
                .map(key -> new BucketLock(store, key))
                .toList();
    }

    void create() throws IOException {
        String holder =
                "%s on %s, process %d, since %s"
                        .formatted(
                                System.getProperty("user.name"),
                                hostName(),
                                ProcessHandle.current().pid(),
                                Instant.now().truncatedTo(ChronoUnit.SECONDS));
        try {
            store.create(key, holder.getBytes(StandardCharsets.UTF_8));
        } catch (IOException failure) {
            // Only an earlier attempt of the same request can have created this key.
            if (!StoreException.is(Kind.EXISTS, failure)) {
                throw failure;
            }
        }
    }

    /** Describes a lock that conflicts with this one, if there is any. */
    Optional<String> conflict() throws IOException {
        for (BucketLock other : allIn(store)) {
            if (!other.key.equals(key) && !(isShared() && other.isShared())) {
                Optional<String> description = other.describe();
                if (description.isPresent()) {
                    return description;
                }
            }
        }
        return Optional.empty();
    }

    /** Names the lock and its holder, or returns nothing if it no longer exists. */
    Optional<String> describe() throws IOException {
        try {
            var holder = new String(store.read(key, 0, HOLDER_BYTES_MAX), StandardCharsets.UTF_8);
            return Optional.of("%s (%s)".formatted(name(), holder.replaceAll("\\p{Cc}", "?")));
        } catch (IOException failure) {
            if (StoreException.is(Kind.NOT_FOUND, failure)) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    void delete() throws IOException {
        store.delete(key);
    }

    String name() {
        return key.substring(PREFIX.length());
    }

    private boolean isShared() {
        return name().startsWith("read-");
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException unresolved) {
            return "an unknown host";
        }
    }
}
