package io.walrus.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReportJsonTest {
    record Disk(long freeBytes, boolean full) implements ReportJson.CamelCase {}

    record Place(String zoneName) implements ReportJson.Inline {}

    record Node(
            int nodeId,
            Place place,
            Optional<Long> lag,
            @Nullable Integer leader,
            Map<Integer, List<Disk>> disks) {}

    @Test
    void reportKeepsItsKeysAndTheirOrder() {
        var node =
                new Node(
                        1,
                        new Place("a"),
                        Optional.of(5L),
                        2,
                        Map.of(7, List.of(new Disk(Long.MAX_VALUE, true))));
        String json =
                """
                {"node_id":1,"zone_name":"a","lag":5,"leader":2,\
                "disks":{"7":[{"freeBytes":9223372036854775807,"full":true}]}}""";

        assertThat(ReportJson.write(node).encode()).isEqualTo(json);
        assertThat(ReportJson.read(new JsonObject(json), Node.class)).isEqualTo(node);
    }

    @Test
    void reportOfAnotherReleaseIsRead() {
        Node node = ReportJson.read(JsonObject.of("added_later", 1), Node.class);

        assertThat(ReportJson.write(node).encode())
                .isEqualTo("{\"node_id\":0,\"zone_name\":\"\",\"leader\":null,\"disks\":{}}");
    }

    @Test
    void valueOfAnotherTypeIsNamed() {
        assertThatThrownBy(() -> ReportJson.read(JsonObject.of("node_id", "one"), Node.class))
                .isInstanceOf(DecodeException.class)
                .hasMessage("expected a value of type int for 'node_id' in a Node, got one");
    }

    @Test
    void tupleKeepsTheItemsOfANewerRelease() {
        record Range(int first, long end, UnknownKeys unknown) implements JsonDocument.Tuple {}
        record Ranges(List<Range> all) implements JsonDocument {}
        String json = "{\"all\":[[1,2],[3,4,\"later\",null,6]]}";

        Ranges read = ReportJson.read(new JsonObject(json), Ranges.class);

        assertThat(read.all()).map(Range::end).containsExactly(2L, 4L);
        assertThat(ReportJson.write(read).encode()).isEqualTo(json);
    }

    record Sparse(
            @OmitEmpty boolean isOpen,
            @OmitEmpty String zone,
            @OmitEmpty List<Integer> nodes,
            @OmitEmpty @Nullable Long lag,
            OptionalLong end,
            Thread.State state) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'state':'new'}",
                "{'open':true,'zone':'a','nodes':[1],'lag':0,'end':0,'state':'timed_waiting'}"
            })
    void emptyValuesCanBeOmitted(String text) {
        String json = text.replace('\'', '"');

        assertThat(ReportJson.write(ReportJson.read(new JsonObject(json), Sparse.class)).encode())
                .isEqualTo(json);
    }

    @Test
    void camelCaseAppliesToNestedRecordsButNotToExplicitKeys() {
        record Page(List<Place> allPlaces, @ReportJson.Key("is_last") boolean isLast) {}

        assertThat(ReportJson.writeCamelCase(new Page(List.of(new Place("a")), true)).encode())
                .isEqualTo("{\"allPlaces\":[{\"zoneName\":\"a\"}],\"is_last\":true}");
    }
}
