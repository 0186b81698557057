package io.walrus.node.command.doctor;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import io.walrus.node.task.Failures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

/**
 * Sends each kind of request that nodes and backups use, and checks its effect. All requests are
 * for one key outside the keys of every cluster.
 */
final class ObjectStoreCheck {
    private static final String SUBJECT = "objects";
    private static final int CHUNK_BYTES = 64 << 10;

    /** This is just more than one part of a multipart upload. */
    private static final int LARGE_BYTES = (8 << 20) + CHUNK_BYTES;

    private interface Step {
        void run() throws IOException;
    }

    private final ObjectStore store;
    private final String prefix = "walrus-doctor-" + UUID.randomUUID() + "/";
    private final String key = prefix + "probe/object";
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private boolean mayHaveWritten;
    private boolean keepsExisting;

    private ObjectStoreCheck(ObjectStore store) {
        this.store = store;
        new Random().nextBytes(chunk);
    }

    static Finding check(String location, Map<String, String> environment) {
        try (ObjectStore store = ObjectStores.open(location, environment)) {
            if (store instanceof DirectoryStore && Files.notExists(Path.of(location))) {
                return Finding.note(
                        SUBJECT,
                        location
                                + " does not exist; mount it if other machines share it, since a new cluster would create it");
            }
            return check(location, store);
        } catch (IOException | IllegalArgumentException failure) {
            String reason = Failures.describe(failure);
            // A bucket's errors already name the location.
            return Finding.hurts(
                    SUBJECT,
                    reason.startsWith("cannot ")
                            ? reason
                            : "cannot open " + location + ": " + reason);
        }
    }

    static Finding check(String location, ObjectStore store) {
        var check = new ObjectStoreCheck(store);
        try {
            check.runSteps();
        } catch (IOException failure) {
            return Finding.hurts(SUBJECT, failure.getMessage() + check.cleanUp());
        }
        return check.keepsExisting
                ? Finding.ok(
                        SUBJECT,
                        "wrote, read, listed and deleted small and multipart objects in "
                                + location)
                : Finding.note(
                        SUBJECT,
                        location
                                + " works, but a conditional write replaced an existing object; add the parameter conditional-writes=false, and run only one backup at a time there");
    }

    private void runSteps() throws IOException {
        // This comes first, because some servers create a mistyped bucket when it is written to.
        step("listing objects", () -> store.list(prefix));
        step("reading an absent object", this::requireAbsent);
        // Nothing is written unless it can be removed again.
        step("listing unfinished uploads", () -> store.discardUploads(key));
        step("deleting an object", () -> store.delete(key));
        mayHaveWritten = true;
        step("creating an object", () -> store.create(key, new byte[1]));
        step("reading an object", () -> requireBytes(new byte[1], store.read(key)));
        step("conditionally creating an existing object", this::createAgain);
        step("replacing an object", this::replace);
        step("reading a range", () -> requireRangeOfChunkAt(0));
        step("listing a new object", this::requireListed);
        step("deleting an object", this::delete);
        step("a multipart upload", this::uploadLarge);
        step("deleting a multipart object", this::delete);
        step("aborting a multipart upload", this::abortLarge);
    }

    private static void step(String name, Step step) throws IOException {
        try {
            step.run();
        } catch (IOException failure) {
            throw new IOException(name + " failed: " + Failures.describe(failure), failure);
        }
    }

    private void createAgain() throws IOException {
        keepsExisting = failsWith(Kind.EXISTS, () -> store.create(key, new byte[2]));
    }

    private void replace() throws IOException {
        store.replace(key, chunk);
        requireBytes(chunk, store.read(key));
    }

    private void requireRangeOfChunkAt(long position) throws IOException {
        requireBytes(Arrays.copyOfRange(chunk, 100, 300), store.read(key, position + 100, 200));
    }

    private void requireListed() throws IOException {
        requireOnly(new Item(key, CHUNK_BYTES), store.list(prefix));
        requireOnly(new Item(prefix + "probe/", 0), store.listChildren(prefix));
    }

    private void uploadLarge() throws IOException {
        try (ObjectStore.Upload upload = store.create(key)) {
            writeLarge(upload);
            upload.commit();
        }
        requireRangeOfChunkAt(LARGE_BYTES - CHUNK_BYTES);
    }

    /** The deletion has to find the upload, as it does after its writer has crashed. */
    private void abortLarge() throws IOException {
        try (ObjectStore.Upload upload = store.create(key)) {
            writeLarge(upload);
            store.delete(key);
        }
        requireAbsent();
    }

    private void writeLarge(ObjectStore.Upload upload) throws IOException {
        for (int written = 0; written < LARGE_BYTES; written += CHUNK_BYTES) {
            upload.write(chunk);
        }
    }

    private void delete() throws IOException {
        store.delete(key);
        requireAbsent();
    }

    /** Returns what the operator has to remove, if anything. */
    private String cleanUp() {
        try {
            if (mayHaveWritten) {
                delete();
            }
            return "";
        } catch (IOException failure) {
            return "; remove %s and its unfinished uploads yourself".formatted(key);
        }
    }

    private void requireAbsent() throws IOException {
        if (!failsWith(Kind.NOT_FOUND, () -> store.read(key, 0, 1))) {
            throw new IOException("expected no object at " + key + ", but the store returned one");
        }
    }

    private static boolean failsWith(Kind answer, Step request) throws IOException {
        try {
            request.run();
            return false;
        } catch (IOException failure) {
            if (StoreException.is(answer, failure)) {
                return true;
            }
            throw failure;
        }
    }

    private static void requireBytes(byte[] expected, byte[] found) throws IOException {
        if (!Arrays.equals(expected, found)) {
            throw new IOException("the store returned other bytes than were written");
        }
    }

    private static void requireOnly(Item expected, List<Item> found) throws IOException {
        if (!found.equals(List.of(expected))) {
            throw new IOException(
                    "expected only %s, got %s; the store must list each write at once"
                            .formatted(expected, found));
        }
    }
}
