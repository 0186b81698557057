package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code walrus backup} and {@code walrus restore} with single nodes, and what can go wrong with
 * them.
 */
@Tag("slow")
class BackupTest extends BackupFixture {

    @Test
    void laterRunsCopyOnlyNewEntries() throws IOException {
        source.run("REGISTER big", "PUT big " + "x".repeat(100_000));
        backUp().succeeded();
        assertThat(backUp().succeeded().out()).contains("3 entries", "(0 bytes new)");

        source.run("PUT t third", "DELETE big", "REGISTER big", "PUT big new");
        assertThat(backUp().succeeded().out()).contains("4 entries", "(34 bytes new)");

        assertThat(Files.size(dataFiles().get(1))).isLessThan(300);
        try (var target = target()) {
            target.cli("restore " + backup).succeeded();
            assertThat(Stream.of("t", "t", "t", "big").map(topic -> target.ask("GET " + topic)))
                    .containsExactly("OK first", "OK second", "OK third", "OK new");
        }
    }

    @Test
    void cursorThatATransactionMovesJustBeforeThePauseIsRestored() throws IOException {
        var epoch = new JsonObject(source.ask("TXINIT id 300000"));
        String producer = "id " + epoch.getLong("producer") + " " + epoch.getInteger("epoch");
        source.run("TXCURSOR t reader 2 1 " + producer);

        source.cli("backup " + backup, "PAUSEX", () -> source.run("TXEND " + producer + " commit"))
                .succeeded();
        // The other tests share this cluster.
        source.run("DELETE __group.0.transactions");

        try (var target = target()) {
            target.cli("restore " + backup).succeeded();
            assertThat(target.ask("CURSOR t reader")).isEqualTo("OK 2 1");
        }
    }

    @Test
    void topicsMayChangeDuringABackup() throws IOException {
        source.run(
                "PARTS gone 2",
                "PUT gone@1 old",
                "GROUPSET gone workers 1 0 0 dead",
                "REGISTER rolled",
                "PUT rolled kept");

        CliResult result =
                source.cli(
                        "backup " + backup,
                        request -> {
                            if (request.contains("DUMP gone")) {
                                source.run("DELETE gone", "REGISTER gone");
                            } else if (request.contains("DUMP rolled")) {
                                source.run(
                                        "ROLL rolled",
                                        "PUT rolled late",
                                        "GET rolled",
                                        "GET rolled");
                            } else if (request.contains("DUMP t@0 1")) {
                                source.run("TRIM t 1");
                                await().atMost(Duration.ofSeconds(90))
                                        .until(
                                                () ->
                                                        new JsonObject(source.ask("STATE t"))
                                                                        .getInteger("first_segment")
                                                                == 2);
                            }
                            return request;
                        });

        assertThat(result.succeeded().err()).contains("gone was deleted during the backup");
        assertThat(manifest()).content().doesNotContain("gone", "workers");
        try (var target = target()) {
            target.cli("restore " + backup).succeeded();
            assertThat(target.ask("OFFSETS t")).isEqualTo("{\"start\":1,\"end\":2}");
            assertThat(Stream.of("t", "rolled", "rolled").map(topic -> target.ask("GET " + topic)))
                    .containsExactly("OK second", "OK kept", "EMPTY");
        }
    }

    @Test
    void changedEntryOrManifestIsFound() throws IOException {
        backUp().succeeded();
        for (Path file : List.of(dataFiles().get(0), manifest())) {
            byte[] intact = Files.readAllBytes(file);
            // A pack starts with a header, and ends with an index that reads do not depend on.
            int[] places =
                    file.equals(manifest())
                            ? new int[] {0, intact.length / 2, intact.length - 3, intact.length - 1}
                            : new int[] {36, 45, 53};
            for (int at : places) {
                byte[] changed = intact.clone();
                changed[at] ^= 1;
                Files.write(file, changed);
                assertThat(verify().failedWith(1)).contains(file.toString(), "checksum");
            }
            Files.write(file, intact);
        }
        assertThat(verify().succeeded().out()).contains("is intact: 1 topic, 2 entries");
    }

    @Test
    void missingFileIsFoundAndCopiedAgain() throws IOException {
        backUp().succeeded();
        Files.delete(dataFiles().get(0));
        assertThat(verify().failedWith(1)).contains("is missing");
        try (var target = target()) {
            assertThat(target.cli("restore " + backup).failedWith(1)).contains("is missing");
            target.run("REGISTER unharmed");
        }

        backUp().succeeded();

        assertThat(verify().succeeded().out()).contains("All 2 snapshots are intact");
    }

    @Test
    void backupWithoutManifestIsIncomplete() throws IOException {
        backUp().succeeded();
        Files.delete(manifest());

        assertThat(verify().failedWith(1)).contains("no complete backup");
        assertThat(source.cli("restore " + backup).failedWith(1)).contains("no complete backup");
    }

    @Test
    void interruptedRunLeavesThePreviousBackup() throws IOException {
        backUp().succeeded();
        source.run("PUT t third", "ROLL t", "PUT t fourth");

        source.cli("backup " + backup, request -> request.contains("DUMP t@0 3") ? "DUMP" : request)
                .failedWith(1);

        assertThat(verify().succeeded().out()).contains("2 entries");
        assertThat(dataFiles()).hasSize(1);
    }

    @Test
    void failedWriteLeavesThePreviousBackup() throws IOException {
        backUp().succeeded();
        source.run("PUT t third");
        Path obstacle = Files.createDirectories(backup.resolve("snapshots/00000002.jsonl.tmp/x"));

        assertThat(backUp().failedWith(1)).contains("cannot write the backup");

        Files.delete(obstacle);
        assertThat(verify().succeeded().out()).contains("2 entries");
        assertThat(backUp().succeeded().out()).contains("3 entries");
    }

    @Test
    void directoryInUseOrOfAnotherOwnerIsRefused() throws IOException {
        var second = new CompletableFuture<CliResult>();
        source.cli("backup " + backup, "DUMP", () -> second.complete(backUp())).succeeded();
        assertThat(second.join().failedWith(1)).contains("another backup or restore is using");

        assertThat(source.cli("backup " + dir).failedWith(1)).contains("is not a backup");
        try (var other = target()) {
            assertThat(other.cli("backup " + backup).failedWith(1))
                    .contains("is for backups of the cluster");
        }
        verify().succeeded();
    }

    @Test
    void directoryIsCheckedLikeAnyOtherPath() {
        for (String command :
                List.of(
                        "backup --verify",
                        "restore",
                        "snapshot list",
                        "snapshot prune --keep-last 1 --dry-run",
                        "snapshot unlock")) {
            assertThat(source.cli(command + " $BACKUPS/walrus").err())
                    .as(command)
                    .contains("variables are not expanded here");
        }
    }

    @Test
    void restoreNeedsAClusterWithoutTopics() throws IOException {
        backUp().succeeded();
        source.run("PUT t later");
        assertThat(source.cli("restore " + backup).failedWith(1))
                .contains("has the topic t; nothing was changed");

        source.run("DELETE t");
        source.cli("restore " + backup).succeeded();

        assertThat(source.ask("APPEND t again")).isEqualTo("OK 3 0");
        assertThat(Stream.generate(() -> source.ask("GET t")).limit(3))
                .containsExactly("OK first", "OK second", "OK again");
    }

    @Test
    void interruptedRestoreShowsNothingAndResumesAfterARestart() throws IOException {
        String large = "x".repeat(600_000);
        // A restart keeps the start of a segment only if it is not being compressed.
        source.run("CONFIG t compression.type=uncompressed");
        source.run("PUT t " + large, "PUT t " + large, "PUT t " + large);
        backUp().succeeded();
        source.cli("backup " + dir.resolve("other")).succeeded();
        try (var target = target()) {
            CliResult interrupted =
                    target.cli(
                            "restore " + backup,
                            request ->
                                    request.matches("(?s)LOAD t \\d+ 0 2 4 3 .*")
                                            ? "LOAD"
                                            : request);
            assertThat(interrupted.failedWith(1)).contains("run the same command again");
        }
        try (var target = target()) {
            assertThat(target.ask("TOPICS")).isEqualTo("[]");
            assertThat(target.ask("REGISTER u")).contains("unfinished restore");
            assertThat(target.cli("backup " + dir.resolve("third")).failedWith(1))
                    .contains("unfinished restore");
            assertThat(target.cli("restore " + dir.resolve("other")).failedWith(1))
                    .contains("another backup");
            assertThat(target.ask("RESTORE {\"step\":\"stage\"}")).startsWith("ERR BAD_REQUEST");
            assertThat(target.ask("LOAD t 1 0 9 1 0 1 \1\0\0\0x"))
                    .startsWith("ERR BAD_REQUEST")
                    .contains("another format");
            assertThat(target.ask("LOAD t 1 0 9 1 1 1 \1\0\0\0x")).contains("within the total");

            target.cli(
                            "restore " + backup,
                            request ->
                                    request.matches("(?s)LOAD t \\d+ 0 2 4 2 .*")
                                            ? "already stored"
                                            : request)
                    .succeeded();

            assertThat(target.ask("FETCH t 1 0")).isEqualTo("OK 1 first");
            assertThat(target.ask("FETCH t 2 3")).isEqualTo("OK 4 " + large);
            assertThat(target.ask("LOAD t 1 0 9 1 0 1 \1\0\0\0x"))
                    .contains("requires a restore in progress");
        }
    }

    @Test
    void backupOfFormat1IsRestored() throws Exception {
        Path golden =
                Path.of(Objects.requireNonNull(getClass().getResource("/backup-format-1")).toURI());
        try (var target = target()) {
            assertThat(target.cli("restore " + golden).succeeded().out())
                    .contains("1 topic, 2 entries");
            target.cli("backup --verify " + golden).succeeded();
            assertThat(target.ask("GET t")).isEqualTo("OK second");
            assertThat(target.ask("CURSOR t audit")).isEqualTo("OK 1 2");
        }
    }

    @Test
    void backupAndRestoreNeedTheAdminRightOnAllTopics() throws IOException {
        backUp().succeeded();
        Path tokens =
                Files.writeString(
                        dir.resolve("tokens.json"),
                        JsonObject.of(
                                        "tokens",
                                        JsonArray.of(token("root", "*"), token("team", "t*")))
                                .encode());
        try (var target =
                new BackupCluster(
                        dir.resolve("target"),
                        1,
                        draft -> {
                            draft.tokensFile = tokens.toString();
                            draft.clusterSecret = "a secret that only this test knows";
                        })) {
            String restore = "restore %s --token-file ".formatted(backup);
            assertThat(target.cli(restore + dir.resolve("team")).failedWith(1))
                    .contains("FORBIDDEN");
            target.cli(restore + dir.resolve("root")).succeeded();
            target.run("AUTH " + Files.readString(dir.resolve("team")));
            assertThat(
                            Stream.of(
                                            "SNAPSHOT t",
                                            "DUMP t 1 0 9",
                                            "DIGEST t 1 0 0 1",
                                            "RESTORE {}",
                                            "LOAD t 1 0 9 1 0 1 \1\0\0\0x")
                                    .map(target::ask))
                    .allMatch(reply -> reply.contains("requires the 'admin' right on *"));
        }
    }

    private JsonObject token(String name, String topics) throws IOException {
        NewToken token = NewToken.of(name, List.of(), List.of(), List.of(topics));
        Files.writeString(dir.resolve(name), token.token());
        return new JsonObject(token.entry());
    }

    private BackupCluster target() throws IOException {
        return new BackupCluster(dir.resolve("target"), 1);
    }

    private CliResult backUp() {
        return source.cli("backup " + backup);
    }

    private CliResult verify() {
        return source.cli("backup --verify " + backup);
    }

    private Path manifest() {
        return backup.resolve("snapshots/00000001.jsonl");
    }

    private List<Path> dataFiles() throws IOException {
        try (Stream<Path> files = Files.list(backup.resolve("packs"))) {
            return files.sorted().toList();
        }
    }
}
