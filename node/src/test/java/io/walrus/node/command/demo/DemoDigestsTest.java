package io.walrus.node.command.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoDigestsTest {

    private DemoSource source;

    @BeforeEach
    void readFiles(@TempDir Path dir) throws IOException {
        var files = new ArrayList<Path>();
        for (String text : List.of("", "a\nb\n", "", "", "c", "")) {
            files.add(Files.writeString(dir.resolve("file" + files.size()), text));
        }
        source = DemoSource.read(files);
    }

    @Test
    void digestsMatchOnlyIfTheEntriesAreInOrder() throws IOException {
        List<String> expected = source.files().stream().map(DemoSource.DemoFile::sha256).toList();

        assertThat(digestsOf("a\n", "b\n", "c")).isEqualTo(expected);
        assertThat(digestsOf("b\n", "a\n", "c")).isNotEqualTo(expected);
    }

    @Test
    void missingOrRepeatedEntryFailsTheCheck() {
        assertThatThrownBy(() -> digestsOf("a\n", "b\n")).hasMessage("wrote 3 entries, but read 2");
        assertThatThrownBy(() -> digestsOf("a\n", "b\n", "c", "c"))
                .hasMessage("wrote 3 entries, but read 4");
    }

    private List<String> digestsOf(String... entries) throws IOException {
        var digests = new DemoDigests(source);
        for (String entry : entries) {
            digests.add(Buffer.buffer(entry));
        }
        return digests.finish();
    }
}
