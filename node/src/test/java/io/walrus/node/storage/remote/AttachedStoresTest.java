package io.walrus.node.storage.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AttachedStoresTest {
    private static final String NAME = "/7/0/1-1-0123456789abcdef";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "own",
                "relative#own",
                "/a/../b#own",
                "/a#..",
                "/a#b#own",
                "https://host.invalid/bucket#own",
                "s3://host.invalid:9000/bucket#own",
                "s3://bucket?endpoint=host.invalid#own"
            })
    void keyMustNameAPlainLocation(String owner) {
        assertThatThrownBy(() -> AttachedStores.check(owner + NAME))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void attachedObjectsAreOnlyRead(@TempDir Path dir) throws IOException {
        var other = new DirectoryStore(dir);
        other.create(RemoteStore.markerOf("other"), new byte[1]);
        other.create("other" + NAME, new byte[3]);
        ObjectStore objects =
                new AttachedStores(location -> other)
                        .beside(
                                () -> {
                                    throw new IOException("the cluster has no object store");
                                });
        String key = AttachedStores.check(dir + "#other" + NAME).toString();

        assertThatThrownBy(() -> objects.delete(key)).hasMessageContaining("must not be changed");
        assertThatThrownBy(() -> objects.replace(key, new byte[0]))
                .hasMessageContaining("must not be changed");
        assertThat(objects.read(key)).hasSize(3);
        assertThat(objects.list(dir + "#other/7/")).containsExactly(new ObjectStore.Item(key, 3));
    }
}
