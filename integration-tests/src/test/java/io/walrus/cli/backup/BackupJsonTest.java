package io.walrus.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.backup.ClusterCatalog;
import io.walrus.internal.backup.DigestReply;
import io.walrus.internal.backup.LoadReply;
import io.walrus.internal.backup.RestoreRequest;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.it.released.Release;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The records of backups read and write the JSON of every release. */
final class BackupJsonTest {

    /** A renamed component would still be written back, as an unknown key. */
    private static final String UNKNOWN_KEY = "UnknownKeys\\[values=\\{\\w";

    /** The keys of these objects are data. */
    private static final Set<String> MAPS = Set.of("configs", "named_cursors");

    private record Document(String verb, JsonObject json) {
        Record read() {
            return switch (verb) {
                case "CATALOG" -> ReportJson.read(json, ClusterCatalog.class);
                case "SNAPX" -> ReportJson.read(json, SavedPartition.class);
                case "LOAD" -> ReportJson.read(json, LoadReply.class);
                case "DIGEST" -> ReportJson.read(json, DigestReply.class);
                default -> RestoreRequest.parse(json.toBuffer());
            };
        }

        JsonObject rewritten() {
            Record read = read();
            return new JsonObject(
                    read instanceof RestoreRequest request
                            ? request.toCommand().step()
                            : JsonText.toBuffer(ReportJson.write(read)));
        }
    }

    @Test
    void releasedRequestsAndRepliesAreUnderstoodAndWrittenAlike() throws IOException {
        for (Document document : documents("")) {
            assertThat(document.read().toString()).doesNotContainPattern(UNKNOWN_KEY);
            assertThat(document.rewritten()).isEqualTo(document.json());
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"B1F7DEC", "EE2936D"})
    void releasedManifestsAreUnderstoodAndWrittenAlike(Release release) throws IOException {
        for (String text : manifestsOf(release)) {
            BackupManifest manifest = BackupManifest.read(1, text.getBytes(UTF_8));
            int format =
                    new JsonObject(text.substring(0, text.indexOf('\n')))
                            .getInteger("walrus_backup");
            var out = new ByteArrayOutputStream();
            manifest.write(out, format);

            // No release writes the blocks of format 1 any more.
            String ignored = format == 1 ? "\"(blocks|crc32c)\":.*" : "";
            assertThat(out.toString(UTF_8).replaceAll(ignored, ""))
                    .isEqualTo(text.replaceAll(ignored, ""));
            for (BackupManifest.Part part : manifest.partitions()) {
                assertThat(part.snapshot().toString()).doesNotContainPattern(UNKNOWN_KEY);
            }
        }
    }

    @Test
    void unknownKeysSurviveAtEveryDepth() throws IOException {
        for (Document document : documents("RESTORE {\"snapshot\"")) {
            forEachObject(
                    document.json().getValue("snapshot"),
                    object -> object.put("unknown", JsonArray.of(1, "x")).putNull("later"));

            assertThat(document.rewritten()).isEqualTo(document.json());
        }
    }

    @Test
    void missingKeyIsReportedOrStaysMissing() throws IOException {
        var optional = new TreeSet<String>();
        for (Document document : documents("")) {
            forEachObject(
                    document.json(),
                    object -> optional.addAll(optionalNumbersIn(object, document)));
        }

        assertThat(optional)
                .containsExactly(
                        "feature_level",
                        "newest_millis",
                        "partitions",
                        "remote_bytes",
                        "removed_holes");
    }

    /** Reads the document without each key of one of its objects in turn. */
    private static List<String> optionalNumbersIn(JsonObject object, Document document) {
        var optional = new ArrayList<String>();
        for (String key : List.copyOf(object.fieldNames())) {
            Object value = object.remove(key);
            try {
                JsonObject rewritten = document.rewritten();
                if (value instanceof Number) {
                    assertThat(rewritten).isEqualTo(document.json());
                    optional.add(key);
                }
            } catch (DecodeException refused) {
                assertThat(refused).hasMessageStartingWith("the key '" + key + "' is missing");
            }
            object.put(key, value);
        }
        return optional;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    ,"count":8  | ``              | the key 'count' is missing in 'segments' in 'snapshot'
                    "count":8   | "count":null    | the key 'count' is missing
                    "count":8   | "count":"8"     | expected a value of type long for 'count'
                    "cursor"    | "trim":1,"cursor" | expected a value of type Trim for 'trim'
                    [2,3]       | [2]             | the key 'start' is missing in 'parts'
                    counts":[]  | counts":[null]  | a value is null in 'removed_counts'
                    "40000"     | null            | a value is null in 'configs'
                    :2,"id"     | :5,"other"      | has format 5
                    """)
    void damagedManifestNamesItsFault(String intact, String damaged, String message)
            throws IOException {
        String text = textOf("compacted-backup/snapshots/00000001.jsonl").replace(intact, damaged);
        String lines = text.substring(0, text.lastIndexOf('{'));
        var checksum = new CRC32C();
        checksum.update(lines.getBytes(UTF_8));
        byte[] file = (lines + "{\"crc32c\":" + checksum.getValue() + "}\n").getBytes(UTF_8);

        assertThatThrownBy(() -> BackupManifest.read(1, file))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void catalogShowsWhatEachReleaseSupports() throws IOException {
        List<ClusterCatalog> before050 =
                documents("CATALOG").stream()
                        .map(document -> (ClusterCatalog) document.read())
                        .filter(catalog -> catalog.featureLevel().isEmpty())
                        .toList();

        assertThat(before050)
                .map(ClusterCatalog::hasExtendedRestores)
                .containsExactly(false, true, true);
        assertThat(before050).map(it -> it.hasLevel(10)).containsExactly(false, false, true);
        assertThat(before050).noneMatch(it -> it.hasLevel(11));
    }

    @Test
    void commandsRecognizeTheRefusalOfAnUnknownStep() {
        assertThatThrownBy(() -> RestoreRequest.parse(Buffer.buffer("{\"step\":\"later\"}")))
                .message()
                .matches(ErrorToken::isReleasedUnknownStep);
    }

    @Test
    void restoreMayHaveANumberAsItsId() {
        Buffer payload = Buffer.buffer("{\"step\":\"abort\",\"backup\":42}");

        assertThat(RestoreRequest.parse(payload).backup()).isEqualTo("42");
    }

    private static void forEachObject(Object value, Consumer<JsonObject> action) {
        if (value instanceof JsonArray array) {
            array.forEach(item -> forEachObject(item, action));
        } else if (value instanceof JsonObject object) {
            for (var entry : object) {
                if (!MAPS.contains(entry.getKey())) {
                    forEachObject(entry.getValue(), action);
                }
            }
            action.accept(object);
        }
    }

    private static List<Document> documents(String prefix) throws IOException {
        List<Document> found =
                textOf("backup-documents.txt")
                        .lines()
                        .filter(line -> line.startsWith(prefix) && line.matches("[A-Z]+ .*"))
                        .map(line -> line.split(" ", 2))
                        .map(words -> new Document(words[0], new JsonObject(words[1])))
                        .toList();
        assertThat(found).isNotEmpty();
        return found;
    }

    private static List<String> manifestsOf(Release release) throws IOException {
        var manifests = new ArrayList<String>();
        try (var zip = new ZipInputStream(open(release.label() + "/backup.zip"), UTF_8)) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.getName().endsWith(".jsonl")) {
                    manifests.add(new String(zip.readAllBytes(), UTF_8));
                }
            }
        }
        manifests.removeIf(text -> !text.contains("\"snapshot\""));
        assertThat(manifests).isNotEmpty();
        return manifests;
    }

    private static String textOf(String name) throws IOException {
        try (InputStream in = open(name)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private static InputStream open(String name) {
        return Objects.requireNonNull(
                BackupJsonTest.class.getResourceAsStream("/data/" + name), name);
    }
}
