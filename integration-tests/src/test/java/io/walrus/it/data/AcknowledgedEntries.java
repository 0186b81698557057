package io.walrus.it.data;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What the nodes of a directory have acknowledged: the JSON beside it.
 *
 * @param members how many nodes there are
 * @param topics by name
 * @param numbered the numbered appends, all to one topic
 * @param groups the groups; the files of {@code b1f7dec} omit this and the following components
 * @param trimmed topics that lost segments to retention
 * @param replicas how many replicas each topic has
 * @param recordTopics the description of the {@link RecordTopics}; empty before 0.2.0
 */
record AcknowledgedEntries(
        int members,
        Map<String, Topic> topics,
        List<Numbered> numbered,
        List<Group> groups,
        List<Trimmed> trimmed,
        Map<String, Integer> replicas,
        Map<String, List<String>> recordTopics) {

    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    AcknowledgedEntries {
        groups = Objects.requireNonNullElse(groups, List.of());
        trimmed = Objects.requireNonNullElse(trimmed, List.of());
        replicas = Objects.requireNonNullElse(replicas, Map.of());
        recordTopics = Objects.requireNonNullElse(recordTopics, Map.of());
    }

    /**
     * @param entries by place, such as {@code 2 0}, in their order
     * @param taken how many of them GET has handed out
     * @param cursors place by name
     * @param reads the rule for GET
     */
    record Topic(
            Map<String, String> entries, int taken, Map<String, String> cursors, String reads) {}

    /**
     * One append that may be sent again.
     *
     * @param place where the entry is
     */
    record Numbered(
            String topic, int segment, long producer, long sequence, String entry, String place) {

        Numbered at(String newPlace) {
            return new Numbered(topic, segment, producer, sequence, entry, newPlace);
        }

        String append() {
            return "APPENDP %s %d %d %d 1 %s"
                    .formatted(topic, segment, producer, sequence, withLength(entry));
        }

        String find() {
            return "FIND %s %d %d %d".formatted(topic, segment, producer, sequence);
        }
    }

    /**
     * A group with work in progress. Nothing here depends on the clock, because the files are
     * opened at any later time.
     *
     * @param state the values in the reply to GROUP
     * @param held the entries that a worker had taken and not yet acknowledged
     * @param waiting the entries that no worker had, because they were new or blocked by their key
     * @param dead the entries that had become dead letters and were not redriven
     */
    record Group(
            String topic,
            String name,
            Map<String, Object> state,
            List<Delivery> held,
            List<Delivery> waiting,
            List<Delivery> dead) {}

    /**
     * A topic whose retention rule is {@code unread}, held back by the cursor {@code reader}.
     *
     * @param firstSegment the first segment that is left
     * @param removed how many entries retention had removed
     * @param entries the remaining entries by place
     */
    record Trimmed(String topic, int firstSegment, int removed, Map<String, String> entries) {}

    /** An entry of a request with several, of up to 127 bytes of ASCII. */
    static String withLength(String entry) {
        return (char) entry.length() + "\0\0\0" + entry;
    }

    static AcknowledgedEntries read(Path file) throws IOException {
        return JSON.readValue(file.toFile(), AcknowledgedEntries.class);
    }

    void write(Path file) throws IOException {
        JSON.writeValue(file.toFile(), this);
    }
}
