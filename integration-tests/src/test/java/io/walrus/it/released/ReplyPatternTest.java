package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The comparison that all other checks here rest on can fail. */
class ReplyPatternTest {

    @Test
    void textHasToBeTheSameButForPlaceholders() {
        assertThat(ReplyPattern.fault("OK <n> 0", "OK 17 0")).isEmpty();
        assertThat(ReplyPattern.fault("OK <n> 0", "OK 17 1")).isNotEmpty();
        assertThat(ReplyPattern.fault("OK <n> 0", "OK x 0")).isNotEmpty();
        assertThat(ReplyPattern.fault("OK", "OK ")).isNotEmpty();
        assertThat(ReplyPattern.fault("OK <2 bytes>x", "OK \n\0x")).isEmpty();
        assertThat(ReplyPattern.fault("OK <2 bytes>x", "OK \0x")).isNotEmpty();
        assertThat(ReplyPattern.fault("ERR GONE <text>", "ERR GONE whatever (it says)")).isEmpty();
        assertThat(ReplyPattern.fault("ERR GONE <text>", "ERR NO_TOPIC whatever")).isNotEmpty();
    }

    @Test
    void jsonMayGainKeysAndLoseNone() {
        String form = "{\"a\": \"<n>\", \"b\": {\"c\": \"x\"}}";
        assertThat(ReplyPattern.fault(form, "{\"b\":{\"d\":0,\"c\":\"x\"},\"a\":1}")).isEmpty();
        assertThat(ReplyPattern.fault(form, "{\"a\":1,\"b\":{}}")).isEqualTo(".b.c is gone");
        assertThat(ReplyPattern.fault(form, "{\"a\":\"1\",\"b\":{\"c\":\"x\"}}"))
                .startsWith(".a: ");
        assertThat(ReplyPattern.fault(form, "EMPTY")).isNotEmpty();
        assertThat(ReplyPattern.fault("{\"a\":1}\n{\"a\":2}", "{\"a\":1}\n{\"a\":3}\n"))
                .startsWith(".a: ");
        assertThat(ReplyPattern.fault("{\"a\":1}\n{\"a\":2}", "{\"a\":1}")).isNotEmpty();
    }

    @Test
    void arraysAreWholeUnlessMoreMayFollow() {
        assertThat(ReplyPattern.fault("[1]", "[1]")).isEmpty();
        assertThat(ReplyPattern.fault("[1]", "[1,2]")).isNotEmpty();
        assertThat(ReplyPattern.fault("[1]", "[2]")).isNotEmpty();
        assertThat(ReplyPattern.fault("[\"b\", \"<more>\"]", "[\"a\",\"b\"]")).isEmpty();
        assertThat(ReplyPattern.fault("[\"b\", \"<more>\"]", "[\"a\"]")).isEqualTo(" lacks \"b\"");
    }
}
