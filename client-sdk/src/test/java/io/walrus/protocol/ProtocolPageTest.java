package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.ManualPage;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The page that describes the wire says what the code does. */
class ProtocolPageTest {

    @ParameterizedTest
    @EnumSource(Verb.class)
    void everyVerbIsOnOneOfTheTwoPages(Verb verb) throws IOException {
        String peers = ManualPage.at("node/docs/internals/peer-protocol.md").text();

        assertThat(page() + peers).containsOnlyOnce("| `" + verb.usage() + "` |");
    }

    @ParameterizedTest
    @EnumSource(Verb.class)
    void thePageWarnsOfExactlyTheVerbsThatMustNotBeRepeated(Verb verb) throws IOException {
        String table = page().split("sent again, it may")[1].split("\n\n")[0];

        assertThat(table.contains("`" + verb + "`")).isEqualTo(verb.effect() == Verb.Effect.ONCE);
    }

    @Test
    void limitsOnThePageAreThoseOfTheCode() throws IOException {
        assertThat(FrameParser.FRAME_BYTES_MAX).isEqualTo(1 << 20);
        assertThat(FrameParser.FRAME_BYTES_MAX_CEILING).isEqualTo(64 << 20);
        assertThat(FrameParser.REPLY_HEAD_BYTES_MAX).isEqualTo(64 << 10);
        assertThat(Command.BATCH_ENTRIES_MAX).isEqualTo(2_000);
        assertThat(page())
                .contains("1 MiB by default, up to 64 MiB")
                .contains("64 KiB longer")
                .contains("1 to 2,000");
    }

    private static String page() throws IOException {
        return ManualPage.at("node/docs/reference/protocol.md").text();
    }
}
