package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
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
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * One command's lock on a backup in a bucket.
 *
 * <p>A command creates an object of its own, and then lists those of the others. Of two commands,
 * at least one therefore sees the other, and gives up. No key is used twice, so a command may
 * delete its object even if it does not know whether that was created.
 *
 * <p>The holder renews its lock, and another command revokes one that it does not see renewed. That
 * holder may only be paused, or have a request in flight. It therefore {@linkplain #announce
 * announces} each change that could damage a snapshot, and then checks its lock. Its successor
 * revokes the lock, and then reads the announcement. Either the holder stops, or the successor
 * makes the change for it, after which a late request has no effect. No clock affects this.
 */
final class BucketLock {

    static final String PREFIX = "locks/";
    static final int RENEWAL_SECONDS = 5;
    private static final Pattern KEY =
            Pattern.compile(PREFIX + "(read|backup|prune)-[0-9a-f-]{36}");
    private static final int HOLDER_BYTES_MAX = 512;

    /** Ends the holder's line. Version 0.4.0 neither renews its locks nor heeds a revocation. */
    private static final String RENEWABLE = ", renewable";

    // These are separate objects, so that a late write cannot bring back a removed lock.
    private static final String RENEWED = ".renewed";
    private static final String REVOKED = ".revoked";
    private static final String INTENT = ".intent";

    /**
     * A manifest that is about to be created, or with no bytes a file that is about to be deleted.
     */
    record Intent(String key, Buffer manifest) {
        private static final Pattern FILE =
                Pattern.compile("(packs/|snapshots/)?[0-9]{8,9}\\.(pack|jsonl|data)");

        boolean isDeletion() {
            return manifest.length() == 0;
        }
    }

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
                "%s on %s, process %d, since %s%s"
                        .formatted(
                                System.getProperty("user.name"),
                                hostName(),
                                ProcessHandle.current().pid(),
                                Instant.now().truncatedTo(ChronoUnit.SECONDS),
                                RENEWABLE);
        try {
            store.create(key, holder.getBytes(StandardCharsets.UTF_8));
        } catch (IOException failure) {
            // Only an earlier attempt of the same request can have created this key.
            if (!StoreException.is(Kind.EXISTS, failure)) {
                throw failure;
            }
        }
    }

    List<BucketLock> conflicts() throws IOException {
        return allIn(store).stream()
                .filter(other -> !other.key.equals(key) && !(isShared() && other.isShared()))
                .toList();
    }

    /** Names the lock and its holder, or returns nothing if it no longer exists. */
    Optional<String> describe() throws IOException {
        return text(key)
                .map(holder -> "%s (%s)".formatted(name(), holder.replaceAll("\\p{Cc}", "?")));
    }

    /** Whether the lock exists, and only an operator may remove it. */
    boolean isPermanent() throws IOException {
        return text(key).filter(holder -> !holder.endsWith(RENEWABLE)).isPresent();
    }

    /** A revocation is deleted after its lock, so it has to be read first. */
    boolean isHeld() throws IOException {
        return text(key + REVOKED).isEmpty() && exists();
    }

    boolean exists() throws IOException {
        return text(key).isPresent();
    }

    void renew() throws IOException {
        store.replace(key + RENEWED, UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a value that each renewal changes. */
    String renewal() throws IOException {
        return text(key + RENEWED).orElse("");
    }

    void revokeFor(BucketLock successor) throws IOException {
        store.replace(key + REVOKED, successor.name().getBytes(StandardCharsets.UTF_8));
    }

    void announce(Intent intent) throws IOException {
        store.replace(
                key + INTENT,
                Buffer.buffer(intent.key() + "\n").appendBuffer(intent.manifest()).getBytes());
    }

    /** Returns the last announcement, whether or not its change was made. */
    Optional<Intent> intent() throws IOException {
        Optional<byte[]> found = store.find(key + INTENT, Integer.MAX_VALUE);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        Buffer bytes = Buffer.buffer(found.get());
        String start = bytes.getString(0, Math.min(bytes.length(), HOLDER_BYTES_MAX));
        String file = start.substring(0, Math.max(0, start.indexOf('\n')));
        if (!Intent.FILE.matcher(file).matches()) {
            throw new IOException(
                    "expected the name of a file in %s; use a newer release, or remove the lock with 'walrus snapshot unlock'"
                            .formatted(key + INTENT));
        }
        return Optional.of(new Intent(file, bytes.slice(file.length() + 1, bytes.length())));
    }

    void delete() throws IOException {
        store.delete(key);
        try {
            deleteRemains(key::equals);
        } catch (IOException leftBehind) {
            // They block nothing, and the next backup or prune deletes them.
        }
    }

    /** Deletes what removed locks have left. The caller must hold this lock alone. */
    void deleteRemainsOfOthers() throws IOException {
        deleteRemains(other -> !other.equals(key));
    }

    private void deleteRemains(Predicate<String> ofLock) throws IOException {
        List<String> keys = store.list(PREFIX).stream().map(Item::key).toList();
        for (String one : keys) {
            var lock = KEY.matcher(one);
            if (lock.lookingAt() && !keys.contains(lock.group()) && ofLock.test(lock.group())) {
                store.delete(one);
            }
        }
    }

    private Optional<String> text(String object) throws IOException {
        return store.find(object, HOLDER_BYTES_MAX)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    String name() {
        return key.substring(PREFIX.length());
    }

    boolean isShared() {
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
