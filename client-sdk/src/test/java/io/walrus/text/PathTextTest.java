package io.walrus.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PathTextTest {

    private static final Map<String, String> ENVIRONMENT = Map.of("HOME", "/users/ann");

    @ParameterizedTest
    @CsvSource({
        "~, /users/ann",
        "~/, /users/ann",
        "~/my data/, /users/ann/my data",
        "data/, data",
        "./~old, ./~old",
        "a/~/b$1, a/~/b$1"
    })
    void onlyALeadingTildeIsExpanded(String text, String meant) {
        assertThat(PathText.parse(text, ENVIRONMENT)).isEqualTo(Path.of(meant));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "state ",
                " state",
                "state\r",
                "\"state\"",
                "$HOME/state",
                "/srv/${NAME}/state",
                "%APPDATA%/walrus",
                "s3://bucket/backup",
                "~ann/state"
            })
    void pathThatWouldNameAnotherFileIsRefused(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> PathText.parse(text, ENVIRONMENT));
    }

    @Test
    void tildeIsRefusedWithoutAHomeDirectory() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PathText.parse("~/state", Map.of()))
                .withMessageContaining("write the full path");
    }

    @Test
    void existingPathIsUsedAsItIsWritten(@TempDir Path directory) throws IOException {
        Path existing = Files.createDirectory(directory.resolve("${NAME}"));

        assertThat(PathText.parse(existing.toString(), ENVIRONMENT)).isEqualTo(existing);
    }
}
