package io.walrus.node.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.StoredStream;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredStreamTest {

    private static final StoredTopic TOPIC = new StoredTopic("a.1", 7);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "events",
                "e.",
                "c.",
                "e.mails",
                "e.mails.new.x",
                "c.x.y",
                "e.1.2",
                "s.scrub",
                "d.mails.1.2"
            })
    void aTopicOfAnApplicationIsNoStreamOfANode(String name) {
        assertThat(StoredStream.named(name)).isEmpty();
    }

    @Test
    void entriesAreShownWithoutTheirProducer() {
        StoredStream segment =
                StoredStream.named(SegmentStreams.streamOf(TOPIC.segment(12))).orElseThrow();
        ByteBuffer payload = ByteBuffer.wrap(new byte[] {5, 6});

        assertThat(segment.segment()).contains(TOPIC.segment(12));
        assertThat(segment.payloadIn(EntryHeader.wrap(payload, ProducerSequence.NONE, 0, false)))
                .isEqualTo(payload);
        assertThat(
                        segment.payloadIn(
                                EntryHeader.wrap(payload, new ProducerSequence(3, 4), 0, false)))
                .isEqualTo(payload);
    }

    @Test
    void unknownEntriesAreShownUnchanged() {
        ByteBuffer strange = ByteBuffer.wrap(new byte[] {9, 6});
        ByteBuffer nothing = ByteBuffer.allocate(0);
        StoredStream segment =
                StoredStream.named(SegmentStreams.streamOf(TOPIC.segment(1))).orElseThrow();
        StoredStream cursor =
                StoredStream.named(SegmentStreams.cursorStreamOf(TOPIC)).orElseThrow();

        assertThat(segment.payloadIn(strange)).isEqualTo(strange);
        assertThat(segment.payloadIn(nothing)).isEqualTo(nothing);
        assertThat(cursor.payloadIn(strange)).isEqualTo(strange);
        ByteBuffer noPlace = ByteBuffer.allocate(16);
        assertThat(cursor.payloadIn(noPlace)).isEqualTo(noPlace);
    }
}
