package io.walrus.node.task.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit files of a node process. */
final class AuditFilesTest {
    @Test
    void refusalsAreRotatedWithoutTheOtherEvents(@TempDir Path dir) throws IOException {
        var files = new AuditFiles(dir, 1);
        files.write(List.of("a", "b"), false);
        for (int i = 1; i <= 9; i++) {
            files.write(List.of("refusal " + i), true);
        }
        assertThat(dir.resolve("audit.log")).hasContent("a\nb\n");
        assertThat(dir.resolve("audit-refused.log.5")).hasContent("refusal 4\n");
        assertThat(dir.toFile().list()).hasSize(7);
    }

    @Test
    void eachNodeOfAProcessHasItsOwnFile(@TempDir Path dir) throws IOException {
        LoggingBackend.auditToFilesBelow(dir);
        Path scratch = Files.createDirectory(dir.resolve("scratch"));
        LoggingBackend.auditSinkOf(dir).write(List.of("real"), false);
        LoggingBackend.auditSinkOf(scratch).write(List.of("warm-up"), false);
        assertThat(dir.resolve("audit.log")).hasContent("real");
        assertThat(scratch.resolve("audit.log")).hasContent("warm-up");
    }
}
