package io.walrus.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostPortTest {

    @ParameterizedTest
    @CsvSource({
        "localhost, localhost, 0, localhost",
        "db-1.example.org:80, db-1.example.org, 80, db-1.example.org:80",
        "my_host:6000, my_host, 6000, my_host:6000",
        "::1, ::1, 0, [::1]",
        "[::1], ::1, 0, [::1]",
        "[::1]:8080, ::1, 8080, [::1]:8080",
        "fe80::1%eth0, fe80::1%eth0, 0, [fe80::1%eth0]",
        "2001:db8:0:0:0:0:0:1, 2001:db8:0:0:0:0:0:1, 0, [2001:db8:0:0:0:0:0:1]",
        "2001:db8:0:0:0:0:0:1:80, 2001:db8:0:0:0:0:0:1, 80, [2001:db8:0:0:0:0:0:1]:80",
        "::ffff:10.0.0.1, ::ffff:10.0.0.1, 0, [::ffff:10.0.0.1]"
    })
    void everyFormOfAnAddressIsParsed(String text, String host, int port, String written) {
        HostPort parsed = HostPort.parse(text);

        assertThat(parsed).isEqualTo(new HostPort(host, port));
        assertThat(parsed).hasToString(written);
        assertThat(HostPort.parse(written)).isEqualTo(parsed);
    }

    @ParameterizedTest
    @CsvSource({
        "http://127.0.0.1:8080, 'leave out http:// and write 127.0.0.1:8080'",
        "https://[::1]:8080/index.html, 'leave out https:// and write [::1]:8080'",
        "host:, the port must be a number from 1 to 65535",
        "host:0, the port must be a number from 1 to 65535",
        "host:65536, the port must be a number from 1 to 65535",
        "host:80/, the port must be a number from 1 to 65535",
        ":8080, the host is missing",
        "a b:80, the host is not a valid name or IP address",
        "'a:1,b:2', the host is not a valid name or IP address",
        "1:2:3, the host is not a valid name or IP address",
        "[zz::1], the brackets must contain an IPv6 address",
        "'', the host is missing"
    })
    void invalidAddressIsRefusedWithTheReason(String text, String reason) {
        assertThatThrownBy(() -> HostPort.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(reason);
    }

    @Test
    void lastColonPrecedesARequiredPort() {
        assertThat(HostPort.parseWithPort("::1:6000")).isEqualTo(new HostPort("::1", 6000));
        assertThat(HostPort.parseWithPort("[::1]:6000")).isEqualTo(new HostPort("::1", 6000));
        assertThatThrownBy(() -> HostPort.parseWithPort("[::1]"))
                .hasMessage("the port is missing; for example, write [::1]:6000");
        assertThatThrownBy(() -> HostPort.parseWithPort("host")).hasMessage("the port is missing");
    }

    @Test
    void aHostHasBracketsOnlyWhereAPortMayFollow() {
        assertThat(HostPort.bare("[::1]")).isEqualTo("::1");
        assertThat(HostPort.bare("::1")).isEqualTo("::1");
        assertThat(HostPort.bare("host")).isEqualTo("host");
        assertThat(HostPort.bracketed("[::1]")).isEqualTo("[::1]");
        assertThat(HostPort.text("::1", 80)).isEqualTo("[::1]:80");
        assertThat(HostPort.text("host", 80)).isEqualTo("host:80");
    }
}
