package io.walrus.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DirectoryReplacementTest {
    private static final List<String> FILES = List.of("identity.json", "log/1", "vote");

    @TempDir Path directory;

    @BeforeEach
    void writeOldContent() throws IOException {
        write(directory, "old");
    }

    @Test
    void failureBeforeTheCommitChangesNothing() {
        try (MemberDirectory open = MemberDirectory.open(directory)) {
            MemberDirectory.Content failing =
                    fresh -> {
                        write(fresh, "new");
                        throw new IOException("no space left");
                    };
            assertThatThrownBy(() -> open.replaceLater(failing)).hasMessageContaining("no space");
        }

        MemberDirectory.open(directory).close();

        assertContent(directory, "old");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
    void nextOpeningCompletesItAfterACrashAtAnyStep(int stepsDone) throws IOException {
        Path aside = commit("new");
        Path committed = directory.resolve("replacement");
        Files.createDirectories(aside);
        List<Step> steps =
                List.of(
                        () ->
                                Files.move(
                                        directory.resolve("identity.json"),
                                        aside.resolve("identity.json")),
                        () -> Files.move(directory.resolve("log"), aside.resolve("log")),
                        () -> Files.move(directory.resolve("vote"), aside.resolve("vote")),
                        () -> Files.delete(committed.resolve("destination")),
                        () -> write(directory, "torn"),
                        () -> {
                            write(directory, "new");
                            Files.move(committed, directory.resolve("replacement.tmp"));
                        });
        for (Step step : steps.subList(0, stepsDone)) {
            step.take();
        }

        MemberDirectory.open(directory).close();

        assertContent(directory, "new");
        assertContent(aside, "old");
        assertThat(committed).doesNotExist();
    }

    @Test
    void whatWasSetAsideSurvivesLaterReplacements() {
        Path first = commit("new");
        Path second = commit("newer");

        MemberDirectory.open(directory).close();

        assertContent(first, "old");
        assertContent(second, "new");
        assertContent(directory, "newer");
    }

    private interface Step {
        void take() throws IOException;
    }

    private Path commit(String content) {
        try (MemberDirectory open = MemberDirectory.open(directory)) {
            return open.replaceLater(fresh -> write(fresh, content));
        }
    }

    private static void write(Path root, String content) throws IOException {
        Files.createDirectories(root.resolve("log"));
        for (String file : FILES) {
            Files.writeString(root.resolve(file), content);
        }
    }

    private static void assertContent(Path root, String content) {
        FILES.forEach(file -> assertThat(root.resolve(file)).hasContent(content));
    }
}
