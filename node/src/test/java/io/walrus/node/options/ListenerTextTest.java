package io.walrus.node.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.ListenerOptions.Tls;
import io.walrus.node.security.ConfiguredListeners;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListenerTextTest {
    @Test
    void listenerInheritsTheHostAndTlsButNotTheLogins() {
        List<ListenerOptions> all =
                ConfiguredListeners.of(
                        NodeOptions.fromJson(
                                """
    {"clientHost": "node", "tlsCert": "c", "tlsKey": "k", "tlsCa": "ca",
     "logins": ["certificate", "anonymous"], "clusterSecret": "s",
                                 "oidcIssuer": "https://idp.invalid", "oidcAudience": "a",
     "listeners": ["a kafka-port=1", "b client-port=2 tls=none logins=scram+oidc",
                   "c client-port=3 tls-cert=my files/c  tls-key=my files/k"]}
    """));

        assertThat(all.get(1).kafka().host()).isEqualTo("node");
        assertThat(all)
                .map(ListenerOptions::tls)
                .containsExactly(
                        new Tls("c", "k", "ca"),
                        new Tls("c", "k", "ca"),
                        Tls.NONE,
                        new Tls("my files/c", "my files/k", ""));
        assertThat(all)
                .map(one -> ListenerText.wordsOf(one.logins()))
                .startsWith(
                        "anonymous, certificate", "token, password, scram, oidc", "scram, oidc");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "kafka-port=1 | expected a name and settings",
                "default kafka-port=1 | is not 'default'",
                "a | listener 'a': it has no port",
                "a kafka-port=1 logins=scram,oidc | separates login methods",
                "a port=1 | unknown setting 'port'",
                "a kafka-port= | has no value",
                "a kafka-port=1 kafka-port=2 | is set twice",
                "a kafka-port=65536 | expected 0 to 65535",
                "a kafka-port=1 client-advertise=h | requires client-port",
                "a kafka-port=1 host=0.0.0.0 | set kafka-advertise",
                "a client-port=1 client-advertise=[::]:1 | set client-advertise",
                "a kafka-port=1 tls=on | expected none or node",
                "a kafka-port=1 tls=node | requires --tls-cert",
                "a kafka-port=1 tls=none tls-ca=c | cannot be combined",
                "a kafka-port=1 tls-cert=c | set tls-cert and tls-key",
                "a kafka-port=1 logins=kerberos | expected one of anonymous, token",
                "a kafka-port=1 logins=certificate | set tls-ca",
                "a kafka-port=1 logins=token+password+scram+oidc | set --oidc-issuer",
                "a kafka-port=1, a kafka-port=2 | two listeners are named 'a'",
                "a kafka-port=1 client-port=1 | are both 1",
                "a kafka-port=8080 | --client-port and kafka-port of listener 'a' are both 8080"
            })
    void badListenerIsRefusedWithItsCause(String text, String cause) {
        OptionValues values = OptionValues.ofEnvironment(Map.of("WALRUS_LISTENERS", text));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> NodeOptions.DEFAULTS.with(values::applyTo))
                .withMessageContaining(cause);
    }

    @Test
    void oidcLoginsOnTheDefaultListenerNeedAnIssuer() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> NodeOptions.DEFAULTS.with(draft -> draft.logins = List.of("oidc")))
                .withMessageContaining("set --oidc-issuer");
    }

    @Test
    void certificateLoginsOnTheDefaultListenerNeedAnAuthority() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                NodeOptions.DEFAULTS.with(
                                        draft -> draft.logins = List.of("certificate")))
                .withMessageContaining("--tls-ca");
    }
}
