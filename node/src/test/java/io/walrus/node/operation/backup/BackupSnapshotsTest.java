package io.walrus.node.operation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.CliResult;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Several snapshots in one directory, and restores of single topics from them. */
@Tag("slow")
final class BackupSnapshotsTest extends BackupFixture {

    /** Compression saves only half of it. */
    private static final String LARGE = new BigInteger(400_000, new Random(1)).toString(16);

    private static final String REPEATED = "compressible ".repeat(1_000) + "text";

    @Test
    void deletedTopicIsReportedAndCanBeRestoredFromAnEarlierSnapshot() throws IOException {
        source.run("REGISTER invoices", "PUT invoices paid", "GROUPSET t workers 1 0 0 dead");
        backUp();
        Map<Path, String> before = contents(backup);
        source.run("DELETE invoices", "TRIM t 1", "GROUPDEL t workers");

        assertThat(backUp().err())
                .contains(
                        "1 entry of the topic invoices",
                        "1 entry of t, which a trim",
                        "the group workers of t",
                        "--snapshot 1");

        assertThat(contents(backup)).containsAllEntriesOf(before);
        assertThat(backUp().err()).isEmpty();
        assertThat(cli("restore %s --topic invoices --snapshot 2").failedWith(1))
                .contains("snapshot 2 has no topic invoices");
        assertThat(cli("restore %s --topic invoices").succeeded().out())
                .startsWith("Restored invoices from snapshot 1");
        assertThat(source.ask("GET invoices")).isEqualTo("OK paid");
    }

    @Test
    void topicIsRestoredBesideTheOriginalWithItsCursorsGroupsAndSettings() {
        source.run(
                "KEEP t entries=5000",
                "COMMIT t audit 2 0",
                "GET t",
                "GROUPSET t workers 1 0 0 dead",
                "TAKE t workers 1 999 40000000 0",
                "PARTS t 2",
                "PUT t@1 third");
        backUp();
        source.run("PUT t@0 later");

        assertThat(cli("restore %s --topic t").failedWith(1)).contains("already has the topic t");
        assertThat(cli("restore %s --topic t --as u").succeeded().err())
                .contains("cannot be redriven");

        for (String read : List.of("READR %s@0 1 0 999", "READR %s@1 1 0 999", "CURSORS %s@0")) {
            assertThat(source.ask(read.formatted("u"))).isEqualTo(source.ask(read.formatted("t")));
        }
        assertThat(state("u").getValue("retention")).isEqualTo(state("t").getValue("retention"));
        assertThat(state("u").getLong("topic_id")).isGreaterThan(state("t").getLong("topic_id"));
        assertThat(source.ask("TAKE u@0 workers 9 999 60000 0"))
                .startsWith("OK 1 ")
                .endsWith("second");
        assertThat(source.ask("TAKE u@1 workers 9 999 60000 0")).endsWith("third");
        assertThat(source.ask("TAKE t@0 workers 9 999 60000 0")).startsWith("OK 2 ");
        assertThat(source.ask("GET u@0")).isEqualTo("OK second");
        assertThat(source.ask("APPEND u@0 new")).isEqualTo("OK 3 0");
        assertThat(source.ask("OFFSETS u@0")).isEqualTo("{\"start\":0,\"end\":3}");
    }

    @Test
    void unfinishedRestoreReservesOnlyItsNameAndIds() throws IOException {
        backUp();
        String restore = "restore %s --topic t --as u".formatted(backup);
        source.cli(restore, request -> request.contains("\"stage\"") ? "RESTORE" : request)
                .failedWith(1);

        assertThat(source.ask("REGISTER u")).contains("unfinished restore of this topic");
        assertThat(source.ask("LOAD t " + state("t").getLong("topic_id") + " 0 2 9 1 1 \1\0\0\0x"))
                .contains("requires a restore in progress");
        assertThat(cli("restore %s --topic t --as v").failedWith(1)).contains("restore --abort");
        source.run("REGISTER v", "PUT t third");
        backUp();

        assertThat(source.cli(restore).succeeded().out()).contains("from snapshot 1");
        assertThat(source.cli("restore --abort").succeeded().out()).contains("no unfinished");
    }

    @Test
    void restoreThatIsAbortedMeanwhileFails() throws IOException {
        backUp();

        source.cli(
                        "restore %s --topic t --as u".formatted(backup),
                        "\"finish\"",
                        () -> source.cli("restore --abort").succeeded())
                .failedWith(1);

        assertThat(source.ask("TOPICS")).isEqualTo("[\"t\"]");
        source.run("REGISTER u");
    }

    @Test
    void pruningFreesWhatOnlyTheDeletedSnapshotsUsed() throws IOException {
        source.run("REGISTER big", "PUT big " + LARGE);
        backUp();
        source.run("DELETE big", "PUT t third");
        backUp();
        backUp();
        Map<Path, String> before = contents(backup);

        assertThat(cli("snapshot prune %s --keep-last 2 --dry-run").succeeded().out())
                .containsPattern("^Would delete snapshot 1, keep 2 and free [45]\\d\\.\\d KiB");
        assertThat(cli("snapshot prune %s --keep-last 1 --keep-within 1d --yes").succeeded().out())
                .startsWith("Deleted no snapshot, kept 3");
        assertThat(cli("snapshot delete %s 1 2 3 --yes").failedWith(1)).contains("last snapshot");
        assertThat(cli("snapshot delete %s 1 9 --yes").failedWith(1)).contains("no snapshot 9");
        for (String wrong : List.of("--keep-last 1", "--yes", "--keep-within 30 --yes")) {
            cli("snapshot prune %s " + wrong).failedWith(2);
        }
        assertThat(contents(backup)).isEqualTo(before);

        cli("snapshot prune %s --keep-within 1ms --yes").succeeded();

        assertThat(snapshots()).containsExactly(3);
        assertThat(String.join("", contents(backup).values())).hasSizeLessThan(5_000);
        cli("restore %s --topic t --as u").succeeded();
        assertThat(source.ask("FETCH u 2 1")).isEqualTo("OK 2 third");
    }

    @Test
    void pruningThatWasInterruptedIsCompletedByTheNext() throws IOException {
        source.run("REGISTER big", "PUT big " + LARGE);
        backUp();
        source.run("DELETE big");
        backUp();
        byte[] replaced = Files.readAllBytes(pack(1));
        cli("snapshot delete %s 1 --yes").succeeded();
        Files.write(pack(1), replaced);
        Files.write(backup.resolve("packs/unfinished.tmp"), replaced);
        cli("backup %s --verify").succeeded();

        cli("snapshot prune %s --keep-last 1 --yes").succeeded();

        assertThat(backup.resolve("packs").toFile().list()).containsExactly("00000002.pack");
        cli("backup %s --verify").succeeded();
    }

    @Test
    void pruningIsRefusedDuringARunOrARestoreButListingIsNot() throws IOException {
        backUp();
        for (String[] use :
                new String[][] {{"backup ", "DIGEST"}, {"restore --topic t --as u ", "LOAD"}}) {
            var results = new CompletableFuture<List<CliResult>>();
            Runnable meanwhile =
                    () ->
                            results.complete(
                                    List.of(
                                            cli("snapshot prune %s --keep-last 1 --yes"),
                                            cli("snapshot list %s")));
            source.cli(use[0] + backup, use[1], meanwhile).succeeded();
            assertThat(results.join().get(0).failedWith(1)).contains("is using");
            assertThat(results.join().get(1).succeeded().out()).startsWith("SNAPSHOT");
        }
    }

    @Test
    void repairHealsEverySnapshotThatSharesADamagedBlock() throws IOException {
        backUp();
        backUp();
        damage(pack(1), "first");
        assertThat(cli("backup %s --verify").failedWith(1))
                .contains(pack(1) + " has a wrong checksum", "snapshots 1, 2", "--repair");

        cli("backup %s --repair").succeeded();

        assertThat(cli("backup %s --verify").succeeded().out()).contains("All 3 snapshots");
        cli("snapshot prune %s --keep-last 3 --yes").succeeded();
        cli("backup %s --verify").succeeded();
    }

    @Test
    void damageThatCannotBeRepairedLeavesTheOtherTopicsRestorable() throws IOException {
        source.run("REGISTER gone", "PUT gone unique");
        backUp();
        source.run("DELETE gone");
        damage(pack(1), "unique");

        assertThat(cli("backup %s --repair").failedWith(1)).contains("repair snapshot 1");

        cli("restore %s --topic gone").failedWith(1);
        cli("restore %s --topic t --as u --snapshot 1").succeeded();
        cli("snapshot delete %s 1 --yes").succeeded();
        cli("backup %s --verify").succeeded();
    }

    @Test
    void packWithoutItsIndexIsStillRead() throws IOException {
        backUp();
        byte[] whole = Files.readAllBytes(pack(1));
        Files.write(pack(1), Arrays.copyOf(whole, whole.length - 20));

        assertThat(cli("backup %s --verify").succeeded().err()).contains("index of " + pack(1));

        cli("snapshot prune %s --keep-last 1 --yes").succeeded();
        assertThat(cli("backup %s --verify").succeeded().err()).isEmpty();
    }

    @Test
    void pruningKeepsADamagedPackThatMayHaveTheOnlyCopy() throws IOException {
        source.run("REGISTER gone", "PUT gone unique");
        backUp();
        byte[] damaged = Files.readAllBytes(pack(1));
        Arrays.fill(damaged, 0, 36, (byte) 0);
        damaged[damaged.length - 1] ^= 1;
        Files.write(pack(1), damaged);
        source.run("DELETE gone");
        backUp();

        cli("snapshot prune %s --keep-last 2 --yes").succeeded();
        assertThat(pack(1)).hasBinaryContent(damaged);

        cli("snapshot prune %s --keep-last 1 --yes").succeeded();
        assertThat(pack(1)).doesNotExist();
    }

    @Test
    void adviceForSeveralDamagedManifestsWorks() throws IOException {
        for (int run = 0; run < 3; run++) {
            backUp();
        }
        damage(backup.resolve("snapshots/00000001.jsonl"), "cursor");
        damage(backup.resolve("snapshots/00000002.jsonl"), "cursor");
        String advice = "snapshot delete %s 1 2 --yes";

        assertThat(cli("snapshot delete %s 1 --yes").failedWith(1))
                .contains(advice.formatted(backup));

        cli(advice).succeeded();
    }

    @Test
    void keepAllTurnsRetentionOffInEveryPartition() {
        source.run("KEEP t age=86400000", "PARTS t 2");
        backUp();

        cli("restore %s --keep-all").failedWith(2);
        cli("restore %s --topic t --as u --keep-all").succeeded();

        source.run("KEEP t everything");
        for (String partition : List.of("@0", "@1")) {
            assertThat(state("u" + partition).getValue("retention"))
                    .isNotNull()
                    .isEqualTo(state("t" + partition).getValue("retention"));
        }
    }

    @Test
    void laterRunComparesOnlyTheEndOfASegmentUnlessItRepairs() throws IOException {
        for (int run = 0; run < 6; run++) {
            source.run("PUT t entry" + run);
            backUp();
        }

        assertThat(digestsOfSecondSegment("backup ")).isEqualTo(4);
        assertThat(digestsOfSecondSegment("backup --repair ")).isEqualTo(6);
    }

    private int digestsOfSecondSegment(String command) throws IOException {
        var count = new AtomicInteger();
        CliResult result =
                source.cli(
                        command + backup,
                        request -> {
                            count.addAndGet(request.contains("DIGEST t@0 2 ") ? 1 : 0);
                            return request;
                        });
        assertThat(result.succeeded().out()).contains("8 entries", "(0 bytes new)");
        return count.get();
    }

    @Test
    void damagedBlockOfFormat1IsRepaired() throws Exception {
        copyFormat1();
        try (var restored = new BackupCluster(dir.resolve("restored"), 1)) {
            restored.cli("restore " + backup).succeeded();
            damage(backup.resolve("00000001.data"), "second");
            cli("backup %s --verify").failedWith(1);

            restored.cli("backup --repair --allow-other-cluster " + backup).succeeded();
        }

        cli("snapshot prune %s --keep-last 2 --yes").succeeded();
        cli("backup %s --verify").succeeded();
        cli("restore %s --snapshot 1 --topic t --as old").succeeded();
        assertThat(source.ask("GET old")).isEqualTo("OK second");
    }

    @Test
    void pruningConvertsADirectoryOfFormat1BeforeItMovesBlocks() throws Exception {
        copyFormat1();
        Path data = backup.resolve("00000001.data");
        Files.write(data, new byte[1_000], StandardOpenOption.APPEND);

        cli("snapshot prune %s --keep-last 1 --yes").succeeded();

        assertThat(data).doesNotExist();
        assertThat(backup.resolve("manifest.jsonl"))
                .hasSameBinaryContentAs(resource("/backup-format-2/manifest.jsonl"));
        cli("backup %s --verify").succeeded();
    }

    @Test
    void damagedManifestIsNeitherSkippedNorPrunedSilently() throws IOException {
        backUp();
        backUp();
        damage(backup.resolve("snapshots/00000002.jsonl"), "cursor");
        damage(backup.resolve("manifest.jsonl"), "walrus");

        assertThat(cli("snapshot list %s").succeeded().out()).contains("damaged");
        assertThat(cli("restore %s --topic t --as u").failedWith(1)).contains("--snapshot");
        assertThat(cli("snapshot prune %s --keep-last 1 --yes").failedWith(1))
                .contains("nothing was deleted");
        assertThat(backUp().err()).contains("repair snapshot 2");

        cli("snapshot delete %s 2 --yes").succeeded();
        cli("backup %s --verify").succeeded();
    }

    @Test
    void directoryOfFormat1KeepsItsBackupAsTheFirstSnapshot() throws Exception {
        Path golden = copyFormat1();
        assertThat(snapshots()).containsExactly(1);
        try (var restored = new BackupCluster(dir.resolve("restored"), 1)) {
            restored.cli("restore " + backup).succeeded();
            restored.cli("backup " + backup).failedWith(1);
            assertThat(backup.resolve("manifest.jsonl"))
                    .hasSameBinaryContentAs(golden.resolve("manifest.jsonl"));

            CliResult next = restored.cli("backup --allow-other-cluster " + backup).succeeded();

            assertThat(next.out()).contains("(0 bytes new)", "snapshot 2");
            assertThat(next.err()).isEmpty();
        }
        assertThat(backup.resolve("snapshots/00000001.jsonl"))
                .hasSameBinaryContentAs(golden.resolve("manifest.jsonl"));
        // Release 0.2.0 refuses a directory with this file before it changes anything.
        assertThat(backup.resolve("manifest.jsonl"))
                .hasSameBinaryContentAs(resource("/backup-format-3/manifest.jsonl"));
        cli("restore %s --snapshot 1 --topic t --as old").succeeded();
        cli("snapshot prune %s --keep-last 1 --yes").succeeded();
        cli("restore %s --topic t --as new").succeeded();
        assertThat(source.ask("GET new")).isEqualTo(source.ask("GET old")).isEqualTo("OK second");
    }

    @Test
    void format2IsRestoredAndWrittenAgain() throws Exception {
        Path golden = resource("/backup-format-2");
        try (var restored = new BackupCluster(dir.resolve("restored"), 1)) {
            restored.cli("restore " + golden).succeeded();
            restored.cli("backup " + backup).succeeded();
            assertThat(restored.ask("GET t")).isEqualTo("OK second");
        }
        assertThat(pack(1)).hasSameBinaryContentAs(golden.resolve("packs/00000001.pack"));
        String manifest = "snapshots/00000001.jsonl";
        assertThat(Files.readAllLines(backup.resolve(manifest)).get(1))
                .isEqualTo(Files.readAllLines(golden.resolve(manifest)).get(1));
    }

    @Test
    void historyWhosePartsExceedOneRequestIsRestored() throws IOException {
        source.run("DELETE t", "REGISTER t");
        backUp();
        var segments = new JsonArray();
        for (int first = 1; first <= 120_000; first += 4_000) {
            var parts = new JsonArray();
            IntStream.range(first, first + 4_000).forEach(part -> parts.add(JsonArray.of(part, 0)));
            var merged =
                    JsonObject.of(
                            "generation",
                            1,
                            "records",
                            0,
                            "tombstones",
                            0,
                            "parts",
                            parts,
                            "merge_only",
                            true);
            segments.add(
                    JsonObject.of(
                            "number", first, "epoch", first, "count", 0, "compacted", merged));
        }
        Path manifest = backup.resolve("snapshots/00000001.jsonl");
        List<String> lines = Files.readAllLines(manifest);
        var partition = new JsonObject(lines.get(1));
        partition
                .getJsonObject("snapshot")
                .put("segments", segments)
                .put("compaction", JsonObject.of("generation", 1, "cleaned_offset", 0));
        String text = lines.get(0) + "\n" + partition.encode() + "\n";
        var checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        Files.writeString(manifest, text + JsonObject.of("crc32c", checksum.getValue()) + "\n");

        cli("restore %s --topic t --as u").succeeded();

        assertThat(source.ask("APPEND u new")).isEqualTo("OK 120001 0");
        backUp();
    }

    @Test
    void format3IsRestored() throws Exception {
        source.cli("restore --topic t --as u " + resource("/backup-format-3")).succeeded();

        assertThat(Stream.generate(() -> source.ask("GET u")).limit(3))
                .containsExactly("OK first", "OK second", "OK " + REPEATED);
    }

    @Test
    void directoryKeepsFormat2UntilTheClusterIsUpgraded() throws Exception {
        Path marker = backup.resolve("manifest.jsonl");
        try (var old =
                new BackupCluster(dir.resolve("old"), 1, draft -> draft.initialFeatureLevel = 9)) {
            old.run("REGISTER t", "PUT t " + REPEATED);
            old.cli("backup " + backup).succeeded();
            assertThat(marker).hasSameBinaryContentAs(resource("/backup-format-2/manifest.jsonl"));
            assertThat(pack(1)).content(StandardCharsets.ISO_8859_1).contains(REPEATED);

            old.run("UPGRADE 10");
            assertThat(old.cli("backup " + backup).succeeded().out()).contains("(0 bytes new)");
            old.run("PUT t " + REPEATED);
            old.cli("backup " + backup).succeeded();
        }
        assertThat(Files.size(pack(2))).isLessThan(300);
        damage(marker, "walrus");

        cli("snapshot prune %s --keep-last 1 --yes").succeeded();

        assertThat(marker).hasSameBinaryContentAs(resource("/backup-format-3/manifest.jsonl"));
        cli("restore %s --topic t --as u").succeeded();
        assertThat(source.ask("GET u")).isEqualTo(source.ask("GET u")).isEqualTo("OK " + REPEATED);
    }

    @Test
    void compressedBlockIsRepairedAndStaysCompressedWhenItMoves() throws IOException {
        source.run("PUT t " + REPEATED);
        backUp();
        // This is part of the magic number of zstd.
        damage(pack(1), "(\u00b5/");
        assertThat(cli("backup %s --verify").failedWith(1)).contains("wrong checksum");
        source.run("REGISTER big", "PUT big " + LARGE);
        cli("backup %s --repair").succeeded();

        cli("snapshot delete %s 2 --yes").succeeded();

        assertThat(pack(2)).doesNotExist();
        assertThat(String.join("", contents(backup).values())).hasSizeLessThan(5_000);
        cli("backup %s --verify").succeeded();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void onlyTheOwnerCanReadTheFiles() throws IOException {
        Files.setPosixFilePermissions(
                Files.createDirectory(backup), PosixFilePermissions.fromString("rwxr-xr-x"));

        backUp();

        try (Stream<Path> all = Files.walk(backup)) {
            for (Path path : all.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .as("%s", path)
                        .endsWith("------");
            }
        }
    }

    /** Returns the original. */
    private Path copyFormat1() throws IOException, URISyntaxException {
        Path golden = resource("/backup-format-1");
        Files.createDirectory(backup);
        for (String name : List.of("manifest.jsonl", "00000001.data")) {
            Files.copy(golden.resolve(name), backup.resolve(name));
        }
        return golden;
    }

    private CliResult backUp() {
        return cli("backup %s").succeeded();
    }

    private CliResult cli(String line) {
        String filled = line.formatted(backup);
        return line.startsWith("snapshot")
                ? CliResult.of("127.0.0.1:" + source.node(1).clientPort(), filled, "")
                : source.cli(filled);
    }

    private List<Integer> snapshots() {
        return new JsonArray(cli("snapshot list %s -o json").succeeded().out())
                .stream().map(one -> ((JsonObject) one).getInteger("snapshot")).toList();
    }

    private static JsonObject state(String topic) {
        return new JsonObject(source.ask("STATE " + topic));
    }

    private Path pack(int number) {
        return backup.resolve("packs/0000000" + number + ".pack");
    }

    private static void damage(Path file, String text) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text)] ^= 1;
        Files.write(file, bytes);
    }

    private static Map<Path, String> contents(Path directory) throws IOException {
        var contents = new TreeMap<Path, String>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                contents.put(file, Files.readString(file, StandardCharsets.ISO_8859_1));
            }
        }
        return contents;
    }

    private static Path resource(String name) throws URISyntaxException {
        return Path.of(Objects.requireNonNull(BackupSnapshotsTest.class.getResource(name)).toURI());
    }
}
