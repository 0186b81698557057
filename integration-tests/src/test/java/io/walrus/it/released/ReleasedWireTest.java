package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs that speak the wire of a released version find it as it was. */
@Tag("slow")
class ReleasedWireTest {

    @TempDir private Path dir;

    @ParameterizedTest
    @EnumSource
    void everyReleasedRequestIsAnsweredInItsReleasedForm(Release release) throws IOException {
        try (var transcript = new WireTranscript(release.file("wire.txt"), dir)) {
            assertThat(transcript.play()).isEmpty();
        }
    }
}
