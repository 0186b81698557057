package io.walrus.metadata.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.raft.transport.PortMessages.JoinReply;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinReasonTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "in      | a voter           | it was admitted as a voter, and is waiting",
                "wait    | it is being added | it is being added",
                "refused | its id is taken   | it was refused, because its id is taken"
            })
    void replyBecomesASentence(String stage, String detail, String start) {
        assertThat(JoinLoop.reasonOf(new JoinReply(stage, detail))).startsWith(start);
    }
}
