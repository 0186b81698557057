package io.walrus.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Utf8InputTest {

    private static final Charset UTF_16LE = Charset.forName("UTF-16LE");

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void aLongTextWithAMarkBecomesUtf8WithoutIt(String charset) throws IOException {
        // Odd in length, so that pairs of halves lie across every limit of a buffer.
        String text = "x" + "\ud83d\udc27".repeat(20_000);

        assertThat(read(("\ufeff" + text).getBytes(Charset.forName(charset))))
                .isEqualTo(text.getBytes(UTF_8));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void bytesWithoutAMarkPassAsTheyAre(int length) throws IOException {
        byte[] almostAMark = {(byte) 0xef, (byte) 0xbb, 0, (byte) 0xff, (byte) 0xfe};
        byte[] bytes = java.util.Arrays.copyOf(almostAMark, length);

        assertThat(read(bytes)).isEqualTo(bytes);
    }

    @Test
    void anEncodingThatSomebodyNamesIsConverted() throws IOException {
        byte[] bytes = "Zo\u00eb".getBytes(Charset.forName("windows-1252"));

        InputStream text =
                Utf8Input.of(new ByteArrayInputStream(bytes), Charset.forName("windows-1252"));

        assertThat(text.readAllBytes()).isEqualTo("Zo\u00eb".getBytes(UTF_8));
    }

    @Test
    void truncatedCharacterAtTheEndIsAnError() {
        byte[] cut = java.util.Arrays.copyOf("\ufeffab".getBytes(UTF_16LE), 5);

        assertThatThrownBy(() -> read(cut))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("not valid UTF-16LE");
    }

    @Test
    void typedLetterIsReturnedWithoutWaitingForTheNext() throws IOException {
        InputStream typed =
                new InputStream() {
                    private boolean isRead;

                    @Override
                    public int read() {
                        assertThat(isRead).as("asked for more than the one letter").isFalse();
                        isRead = true;
                        return 'a';
                    }
                };

        assertThat(Utf8Input.of(typed).read()).isEqualTo('a');
    }

    private static byte[] read(byte[] bytes) throws IOException {
        return Utf8Input.of(new ByteArrayInputStream(bytes)).readAllBytes();
    }
}
