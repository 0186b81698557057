package io.walrus.node.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PinnedKeysTest {

    private static final String TWO_CERTIFICATES_OF_ONE_KEY =
            """
            -----BEGIN CERTIFICATE-----
            MIIBGzCBwwIUCnoQvu9KOOcNgrq7LW45eGBNR+4wCgYIKoZIzj0EAwIwETEPMA0G
            A1UEAwwGd2FscnVzMB4XDTI2MTIyNzA5NTkzMVoXDTI2MTIyODA5NTkzMVowETEP
            MA0GA1UEAwwGd2FscnVzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEHHB6iMXd
            u4chVHHfzGlSdbwW//4nv3gsfZv4wWtLd8QSh72fvYh59bWqBNl64BmoR3KZ374g
            T3X3iUFiQiXqTDAKBggqhkjOPQQDAgNHADBEAiArynD74HKb5BzE5vi40WztOyFG
            dEklgY+Vi/7Q+bXvqQIgSlsxmoSkYELhaWhY1d7Ss/9Jj5OVNLYK3K5DY2m8yJw=
            -----END CERTIFICATE-----
            -----BEGIN CERTIFICATE-----
            MIIBGzCBwwIUI4Q9ygSeEY0Z3/7HavPrjo3xEukwCgYIKoZIzj0EAwIwETEPMA0G
            A1UEAwwGd2FscnVzMB4XDTI2MTIyNzA5NTkzMVoXDTI2MTIyOTA5NTkzMVowETEP
            MA0GA1UEAwwGd2FscnVzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEHHB6iMXd
            u4chVHHfzGlSdbwW//4nv3gsfZv4wWtLd8QSh72fvYh59bWqBNl64BmoR3KZ374g
            T3X3iUFiQiXqTDAKBggqhkjOPQQDAgNHADBEAiAL7ANMGvVqtA+pvrGsqNDnu7CA
            g/fUH87QBA+nGccvBgIgUjjns3lqLyMQ05Mlwuj8He7P+XeFcBEDpsuMJeCpUu8=
            -----END CERTIFICATE-----
            """;

    @Test
    void certificateThatWasRenewedWithTheSameKeyIsTrusted(@TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("both.pem"), TWO_CERTIFICATES_OF_ONE_KEY);
        List<X509Certificate> both = Certificates.read(file).leaves();
        var trust = new PinnedKeys(both.subList(0, 1));

        assertThat(both).hasSize(2);
        assertThatCode(() -> trust.checkServerTrusted(new X509Certificate[] {both.get(1)}, "EC"))
                .doesNotThrowAnyException();
    }
}
