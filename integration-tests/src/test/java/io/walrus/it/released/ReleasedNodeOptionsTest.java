package io.walrus.it.released;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.it.process.WalrusJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Configuration files, flags and environments of released nodes mean what they meant. */
@Tag("slow")
class ReleasedNodeOptionsTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SECRET = "WALRUS_CLUSTER_SECRET";

    private static final List<Row> ROWS = new ArrayList<>();

    /** One line of the file. */
    private record Row(
            String name,
            JsonNode byDefault,
            JsonNode changed,
            List<String> flags,
            String variable) {

        String changedText() {
            return changed.isArray() ? changed.get(0).asText() : changed.asText();
        }
    }

    @BeforeAll
    static void read() throws IOException {
        for (String line : Release.allLines("node-options.txt")) {
            ROWS.add(row(line.split(" +")));
        }
        assertThat(ROWS).isNotEmpty();
    }

    private static Row row(String[] cells) throws IOException {
        List<String> flags = List.of();
        String variable = "";
        for (int i = 3; i < cells.length; i++) {
            if (cells[i].startsWith("--")) {
                flags = List.of(cells[i].split(","));
            } else {
                variable = cells[i];
            }
        }
        return new Row(cells[0], JSON.readTree(cells[1]), JSON.readTree(cells[2]), flags, variable);
    }

    @Test
    void whatIsNotSetHasItsReleasedDefault() throws IOException {
        expect(ROWS, Row::byDefault, printed(Map.of(), List.of()));
    }

    @Test
    void everyKeyOfAConfigurationFileIsTaken(@TempDir Path dir) throws IOException {
        ObjectNode all = JSON.createObjectNode();
        ROWS.forEach(row -> all.set(row.name(), row.changed()));
        Path config = Files.writeString(dir.resolve("node.json"), all.toString());
        expect(ROWS, Row::changed, printed(Map.of(), List.of("--config", config.toString())));
    }

    @Test
    void everyFlagIsTaken() throws IOException {
        List<Row> rows = ROWS.stream().filter(row -> !row.flags().isEmpty()).toList();
        var flags = new ArrayList<String>();
        for (Row row : rows) {
            flags.add(row.flags().get(0));
            if (!row.changed().isBoolean()) {
                flags.add(row.changedText());
            }
        }
        expect(rows, Row::changed, printed(Map.of(SECRET, "needed by --tokens"), flags));
    }

    @Test
    void everyVariableAndEveryOtherNameOfAFlagIsTaken() throws IOException {
        List<Row> rows =
                ROWS.stream()
                        .filter(row -> !row.variable().isEmpty() || row.flags().size() > 1)
                        .toList();
        var environment = new HashMap<String, String>();
        var flags = new ArrayList<String>();
        for (Row row : rows) {
            if (row.variable().isEmpty()) {
                flags.addAll(List.of(row.flags().get(1), row.changedText()));
            } else {
                environment.put(row.variable(), row.changedText());
            }
        }
        expect(rows, Row::changed, printed(environment, flags));
    }

    private static JsonNode printed(Map<String, String> environment, List<String> flags)
            throws IOException {
        var args = new ArrayList<String>(List.of("node", "--print-config"));
        args.addAll(flags);
        // The launcher would have no class archive for a node that ends at once.
        Process process =
                WalrusJar.start(WalrusJar.path(), environment, args.toArray(String[]::new));
        WalrusJar.Result run = WalrusJar.await(process, new byte[0]);
        if (run.exitCode() != 0) {
            // The certificates and the tokens file that the rows name do not exist.
            assertThat(run.err().lines().filter(line -> !line.contains("is relative to")))
                    .isNotEmpty()
                    .allMatch(line -> line.endsWith("no such file"));
        }
        return JSON.readTree(run.out());
    }

    private static void expect(List<Row> rows, Function<Row, JsonNode> value, JsonNode printed) {
        var wrong = new ArrayList<String>();
        for (Row row : rows) {
            JsonNode found = printed.get(row.name());
            boolean isHidden =
                    row.variable().equals(SECRET)
                            && value.apply(row).equals(row.changed())
                            && found.asText().equals("(hidden)");
            if (!value.apply(row).equals(found) && !isHidden) {
                wrong.add(row.name() + ": expected " + value.apply(row) + ", got " + found);
            }
        }
        assertThat(wrong).as("options that are not as node-options.txt has them").isEmpty();
    }
}
