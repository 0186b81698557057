package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.SegmentId;
import io.walrus.node.routing.AppendResult;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class SeparateResultsTest {
    private static final AppendResult BAD = failed(ErrorCode.BAD_REQUEST);
    private static final AppendResult GAP = failed(ErrorCode.OUT_OF_ORDER);
    private static final AppendResult UNKNOWN = failed(ErrorCode.UNKNOWN);

    @Test
    void equalOutcomesNeedNoField() {
        assertThat(replyTo(at(7), at(8))).isEqualTo("at 7");
        assertThat(replyTo(BAD, BAD)).isEqualTo("BAD_REQUEST");
    }

    @Test
    void errorAppliesOnlyToTheEntriesThatGotIt() {
        assertThat(replyTo(at(7), at(8), BAD, BAD, GAP, BAD)).isEqualTo("BAD_REQUEST 2 7 2");
        assertThat(replyTo(BAD, GAP)).isEqualTo("BAD_REQUEST 0 0 1");
    }

    @Test
    void entryThatMayBeStoredIsNeverReportedAsRefused() {
        assertThat(replyTo(at(7), BAD, UNKNOWN, GAP)).isEqualTo("UNKNOWN 1 7 3");
        assertThat(replyTo(UNKNOWN, BAD, at(9))).isEqualTo("UNKNOWN");
        assertThat(replyTo(BAD, at(7))).isEqualTo("UNKNOWN");
    }

    @Test
    void entriesAfterAnotherProducersAreLeftToALookup() {
        assertThat(replyTo(at(7), at(20), at(21))).isEqualTo("UNKNOWN 1 7 2");
    }

    private static String replyTo(AppendResult... results) {
        Fields fields = Fields.NONE.askingFor(KnownFields.SEPARATE);
        var replies = new ArrayList<Reply>();
        var listener = new SeparateResults(results.length, fields, replies::add);
        for (AppendResult result : results) {
            listener.settled(1, result);
        }
        assertThat(replies).hasSize(1);
        if (replies.get(0) instanceof Reply.Place place) {
            return "at " + place.offset();
        }
        return ((Reply.Err) replies.get(0)).code()
                + fields.answerTo(KnownFields.SEPARATE)
                        .map(it -> " " + it.stored() + " " + it.offset() + " " + it.failed())
                        .orElse("");
    }

    private static AppendResult at(long offset) {
        return new AppendResult.Stored(new SegmentId("orders", 1), offset);
    }

    private static AppendResult failed(ErrorCode code) {
        return new AppendResult.Failed(code, "failed");
    }
}
