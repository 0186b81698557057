package io.walrus.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What every {@link ObjectStore} must do. */
abstract class StoreContract {
    /** The smallest object that a bucket receives in two parts. */
    static final int LARGE = (8 << 20) + 1;

    @TempDir Path dir;
    ObjectStore store;

    abstract ObjectStore open() throws IOException;

    @BeforeEach
    void openStore() throws IOException {
        store = open();
    }

    @AfterEach
    void closeStore() throws IOException {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10, LARGE - 1, LARGE})
    void objectAppearsOnCommitAndIsCreatedOnlyOnce(int size) throws IOException {
        byte[] bytes = bytes(size);
        try (var upload = store.create("a/b")) {
            for (int at = 0; at < size; at += 700_001) {
                upload.write(Arrays.copyOfRange(bytes, at, Math.min(size, at + 700_001)));
            }
            assertThat(store.list("")).isEmpty();
            upload.commit();
        }
        assertThatThrownBy(() -> store.create("a/b", new byte[size]))
                .matches(failure -> StoreException.is(Kind.EXISTS, failure));
        assertThat(Arrays.mismatch(store.read("a/b"), bytes)).isEqualTo(-1);
    }

    @Test
    void rangeIsShortOnlyAtTheEnd() throws IOException {
        store.create("a", new byte[] {0, 1, 2, 3});
        assertThat(store.read("a", 1, 2)).containsExactly(1, 2);
        assertThat(store.read("a", 2, 100)).containsExactly(2, 3);
        assertThat(store.read("a", 1, 0)).isEmpty();
        assertThat(store.read("a", 4, 1)).isEmpty();
        assertThat(store.read("a", 9, 1)).isEmpty();
    }

    @Test
    void receiverGetsTheSameRange() throws IOException {
        byte[] content = bytes(200_000);
        store.create("a", content);
        ByteBuffer received = ByteBuffer.allocate(content.length - 7);
        ObjectStore.Receiver receiver = (at, piece, count) -> received.put(at, piece, 0, count);
        assertThat(store.read("a", 7, content.length, receiver)).isEqualTo(received.capacity());
        assertThat(received).isEqualTo(ByteBuffer.wrap(content).position(7));
        assertThat(store.read("a", content.length, 1, receiver)).isZero();
    }

    @Test
    void replaceCreatesOrOverwrites() throws IOException {
        store.replace("a", bytes(9));
        store.replace("a", bytes(3));
        assertThat(store.read("a")).isEqualTo(bytes(3));
    }

    @Test
    void listIsSortedAndStaysBelowItsPrefix() throws IOException {
        for (String key : List.of("a/z + %20", "ab", "a/b/c", "a/b-c")) {
            store.create(key, bytes(key.length()));
        }
        assertThat(store.list("a/"))
                .containsExactly(
                        new ObjectStore.Item("a/b-c", 5),
                        new ObjectStore.Item("a/b/c", 5),
                        new ObjectStore.Item("a/z + %20", 9));
        assertThat(store.list("")).hasSize(4);
        assertThat(store.listChildren(""))
                .containsExactly(new ObjectStore.Item("a/", 0), new ObjectStore.Item("ab", 2));
        assertThat(store.list("none/")).isEmpty();
        assertThat(store.listChildren("a/"))
                .map(ObjectStore.Item::key)
                .containsExactly("a/b-c", "a/b/", "a/z + %20");
    }

    @Test
    void deleteIsIdempotent() throws IOException {
        store.create("a/b", bytes(1));
        store.delete("a/b");
        store.delete("a/b");
        assertThat(store.list("")).isEmpty();
        assertThatThrownBy(() -> store.read("a/b"))
                .matches(failure -> StoreException.is(Kind.NOT_FOUND, failure));
    }

    @Test
    void deleteEndsOnlyTheUploadsOfItsKey() throws IOException {
        try (var deleted = store.create("a");
                var other = store.create("ab")) {
            deleted.write(new byte[LARGE]);
            other.write(new byte[LARGE]);
            store.delete("a");
            assertThatThrownBy(deleted::commit).isInstanceOf(IOException.class);
            other.commit();
        }
        assertThat(store.list("")).containsExactly(new ObjectStore.Item("ab", LARGE));
    }

    @Test
    void discardedUploadCannotBeCommitted() throws IOException {
        try (var upload = store.create("a")) {
            upload.write(new byte[LARGE]);
            store.discardUploads("a");
            assertThatThrownBy(upload::commit).isInstanceOf(IOException.class);
        }
    }

    @Test
    void keyCannotLeaveTheStore() {
        assertThatThrownBy(() -> store.read("../a")).isInstanceOf(IllegalArgumentException.class);
    }

    static byte[] bytes(int size) {
        var bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
