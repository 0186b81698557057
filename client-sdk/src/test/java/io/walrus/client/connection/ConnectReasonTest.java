package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class ConnectReasonTest {

    @Test
    void refusedConnectionShowsTheMessageOfTheSystem() {
        var refused = new ConnectException("Connection refused: /10.0.0.1:8080");
        refused.initCause(new ConnectException("Connection refused"));

        assertThat(ConnectReason.of(refused)).isEqualTo("Connection refused");
        assertThat(ConnectReason.advice(refused)).isEqualTo("; is a node running there?");
    }

    @Test
    void failedHandshakeTellsItsDeepestReasonAndToLookAtTheCertificate() {
        var handshake = new SSLHandshakeException("No name matching 10.0.0.1 found");
        var failed =
                new SSLException(
                        "Failed to create SSL connection", new SSLException("wrapped", handshake));

        assertThat(ConnectReason.of(failed))
                .isEqualTo("the TLS handshake failed: No name matching 10.0.0.1 found");
        assertThat(ConnectReason.advice(failed)).contains("trusted").doesNotContain("running");
    }

    @Test
    void certificateErrorIsShownInsteadOfTheTlsError() {
        var failed = new SSLHandshakeException("Failed to create SSL connection");
        failed.initCause(new CertificateException("no valid path"));

        assertThat(ConnectReason.of(failed)).isEqualTo("the TLS handshake failed: no valid path");
    }

    @Test
    void answerThatIsNoTlsIsNotPrintedAsHex() {
        var failed = new SSLHandshakeException("Failed to create SSL connection");
        failed.initCause(new SSLException("not an SSL/TLS record: 8e00"));

        assertThat(ConnectReason.of(failed))
                .isEqualTo("the TLS handshake failed: the server does not use TLS");
    }

    @Test
    void unknownHostIsToldWithoutTheResolversWordsAndWithWhatToCheck() {
        var unknown =
                new UnknownHostException(
                        "Failed to resolve 'nowhere' [A(1), AAAA(28)] after 2 queries ");

        assertThat(ConnectReason.of(unknown)).isEqualTo("unknown host");
        assertThat(ConnectReason.advice(unknown))
                .isEqualTo(
                        "; check the spelling, and that DNS or /etc/hosts resolves it on this machine");
    }

    @Test
    void otherFailuresKeepTheirMessage() {
        assertThat(ConnectReason.of(new IOException("too many open files")))
                .isEqualTo("too many open files");
        assertThat(ConnectReason.advice(null)).isEqualTo("; is a node running there?");
    }

    @Test
    void eachOfSeveralAddressesHasItsReasonAndOneThatTheyShareIsSaidOnce() {
        var failures = new ConnectFailures();
        assertThat(failures).hasToString("no response yet; is a node running there?");

        failures.refused("a:1", new ConnectException("Connection refused"));
        failures.refused("b:2", new ConnectException("Connection refused"));
        assertThat(failures).hasToString("Connection refused; is a node running there?");

        failures.refused("b:2", new ConnectException("no route"));
        assertThat(failures)
                .hasToString("a:1: Connection refused; b:2: no route; is a node running there?");

        failures.lost("b:2", "the server closed the connection");
        assertThat(failures).asString().contains("a:1: Conn").contains("b:2: the server closed");
    }
}
