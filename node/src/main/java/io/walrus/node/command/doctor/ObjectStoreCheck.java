package io.walrus.node.command.doctor;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.node.storage.remote.RemoteStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;

/**
 * Lists a prefix, and then writes, reads and deletes a probe object, outside the keys of every
 * cluster.
 */
final class ObjectStoreCheck {
    private static final String SUBJECT = "objects";

    private String step = "open";

    private ObjectStoreCheck() {}

    static Finding check(String location, Map<String, String> environment) {
        var check = new ObjectStoreCheck();
        try (ObjectStore store = ObjectStores.open(location, environment)) {
            if (store instanceof DirectoryStore && Files.notExists(Path.of(location))) {
                return Finding.note(
                        SUBJECT,
                        location
                                + " does not exist; mount it if other machines share it, since a new cluster would create it");
            }
            check.probe(store);
            return Finding.ok(SUBJECT, "wrote, read and deleted an object in " + location);
        } catch (IOException | IllegalArgumentException failure) {
            String reason = RemoteStore.describe(failure);
            // A bucket's errors already name the request and the location.
            return Finding.hurts(
                    SUBJECT,
                    reason.startsWith("cannot ")
                            ? reason
                            : "cannot %s %s: %s".formatted(check.step, location, reason));
        }
    }

    private void probe(ObjectStore store) throws IOException {
        String key = "walrus-doctor-" + UUID.randomUUID();
        byte[] content = key.getBytes(StandardCharsets.UTF_8);
        // This comes first, because some servers create a mistyped bucket when it is written to.
        step = "list";
        store.list(key + "-unused/");
        step = "write to";
        store.create(key, content);
        Closeable deletion = () -> store.delete(key);
        try (deletion) {
            step = "read from";
            if (!Arrays.equals(store.read(key), content)) {
                throw new IOException("it returned other bytes than were written");
            }

            step = "delete " + key + " from";
        }
    }
}
