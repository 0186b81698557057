package io.walrus.node.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectStoreCheckTest {

    @ParameterizedTest
    @CsvSource({
        "none, OK, wrote",
        "condition, NOTE, replaced an existing object",
        "list, HURTS, listing objects failed",
        "absent, HURTS, reading an absent object failed",
        "uploads, HURTS, listing unfinished uploads failed",
        "delete, HURTS, deleting an object failed",
        "create, HURTS, creating an object failed",
        "replace, HURTS, replacing an object failed",
        "range, HURTS, reading a range failed",
        "stale, HURTS, listing a new object failed",
        "large, HURTS, a multipart upload failed",
        "abort, HURTS, aborting a multipart upload failed"
    })
    void namesTheRequestThatFailsAndLeavesNothing(
            String flaw, Finding.Verdict verdict, String text, @TempDir Path dir) {
        Finding finding = ObjectStoreCheck.check("here", new Flawed(new DirectoryStore(dir), flaw));

        assertThat(finding.text()).contains(text);
        assertThat(finding.verdict()).isEqualTo(verdict);
        assertThat(dir).isEmptyDirectory();
    }

    private record Flawed(ObjectStore store, String flaw) implements ObjectStore {
        private void refuse(String request, boolean isSent) throws IOException {
            if (isSent && flaw.equals(request)) {
                throw new IOException("denied");
            }
        }

        @Override
        public Upload create(String key) throws IOException {
            if (flaw.equals("condition")) {
                store.delete(key);
            }
            Upload upload = store.create(key);
            return new Upload() {
                private int unfinishedBytes;

                @Override
                public void write(byte[] bytes) throws IOException {
                    unfinishedBytes += bytes.length;
                    refuse("large", unfinishedBytes > 8 << 20);
                    upload.write(bytes);
                }

                @Override
                public void commit() throws IOException {
                    unfinishedBytes = 0;
                    upload.commit();
                    // A request that fails may have taken effect.
                    refuse("create", true);
                }

                @Override
                public void close() throws IOException {
                    upload.close();
                    refuse("abort", unfinishedBytes > 0);
                }
            };
        }

        @Override
        public void replace(String key, byte[] bytes) throws IOException {
            refuse("replace", true);
            store.replace(key, bytes);
        }

        @Override
        public <T> T read(String key, long position, int length, RangeReader<T> reader)
                throws IOException {
            refuse("absent", store.list("").isEmpty());
            return store.read(key, flaw.equals("range") ? 0 : position, length, reader);
        }

        @Override
        public List<Item> list(String prefix) throws IOException {
            refuse("list", true);
            return flaw.equals("stale") ? List.of() : store.list(prefix);
        }

        @Override
        public void delete(String key) throws IOException {
            refuse("delete", true);
            store.delete(key);
        }

        @Override
        public void discardUploads(String key) throws IOException {
            refuse("uploads", true);
        }

        @Override
        public void close() {}
    }
}
