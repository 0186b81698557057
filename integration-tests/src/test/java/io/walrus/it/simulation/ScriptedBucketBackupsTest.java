package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupCommands;
import io.walrus.cli.backup.BackupCommands.Result;
import io.walrus.cli.backup.ObservedBucket;
import io.walrus.cli.backup.ObservedBucket.Fault;
import io.walrus.internal.store.StoreException;
import io.walrus.internal.store.StoreException.Kind;
import io.walrus.metadata.FeatureLevel;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of a simulated cluster in a bucket whose requests fail. */
@Tag("slow")
final class ScriptedBucketBackupsTest {

    private static final String TOPIC = Script.TOPIC;

    private final Path dir;
    private final ObservedBucket bucket;
    private final BackupCommands commands;

    ScriptedBucketBackupsTest(@TempDir Path dir) {
        this.dir = dir;
        this.bucket = new ObservedBucket(dir);
        this.commands = new BackupCommands(bucket);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void backupThatFailsAtAnyRequestDamagesAndLeaksNothing(boolean staysDown) {
        run(
                script -> {
                    script.append(List.of("first"));
                    succeeded(backUp(script));
                    Map<String, byte[]> before = files();
                    script.append(List.of("next"));

                    failAtEachRequest(staysDown, before, () -> backUp(script));

                    assertThat(restored(script, 2)).containsExactly("first", "next");
                });
    }

    /** Each prune deletes the last pack, and rewrites the one before it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pruneThatFailsAtAnyRequestDamagesAndLeaksNothing(boolean staysDown) {
        run(
                script -> {
                    script.append(List.of("kept"));
                    script.clients.insist(new Command.Register("gone"));
                    for (String entry : List.of("a", "b")) {
                        script.clients.insist(new Command.Append("gone", Buffer.buffer(entry)));
                        succeeded(backUp(script));
                    }
                    script.clients.insist(new Command.Delete("gone"));
                    succeeded(backUp(script));
                    Map<String, byte[]> unpruned = files();

                    failAtEachRequest(staysDown, unpruned, () -> commands.prune(1));

                    assertThat(files())
                            .containsOnlyKeys(
                                    "manifest.jsonl",
                                    "snapshots/00000003.jsonl",
                                    "packs/00000002.deleted",
                                    "packs/00000003.pack");
                    assertThat(restored(script, 3)).containsExactly("kept");
                });
    }

    /** A store that stays down leaves the same files as a command that is killed. */
    private void failAtEachRequest(
            boolean staysDown, Map<String, byte[]> start, Supplier<Result> command) {
        for (int healthy = 0; ; healthy++) {
            assertThat(healthy).isLessThan(200);
            putBack(start);
            var left = new AtomicInteger(healthy);
            var failed = new CopyOnWriteArrayList<String>();
            inject(
                    request -> {
                        int count = left.getAndDecrement();
                        if (count == 0 || (count < 0 && staysDown)) {
                            failed.add(request);
                            throw new IOException("injected");
                        }
                    });
            Result result = command.get();
            inject(Fault.NONE);
            if (failed.isEmpty()) {
                succeeded(result);
                return;
            }
            assertThat(result.messages()).as("%s", failed).doesNotContain("damaged", "missing");
            succeeded(commands.verify());
            succeeded(commands.prune(1));
            assertThat(files().keySet())
                    .as("%s", failed)
                    .allMatch(key -> key.matches(".*\\.(jsonl|pack|deleted)"));
        }
    }

    /** The new snapshot needs the blocks of the pack that the prune is about to delete. */
    @Test
    void pruneThatWakesAfterATakeoverDamagesNothing() {
        run(
                script -> {
                    script.append(List.of("a"));
                    succeeded(backUp(script));
                    script.append(List.of("b"));
                    refuse("commit snapshots/.*");
                    assertThat(backUp(script).isDone()).isFalse();
                    pauseBefore("delete packs/00000002.pack", () -> succeeded(backUp(script)));

                    succeeded(commands.prune(1));

                    assertThat(restored(script, 2)).containsExactly("a", "b");
                });
    }

    @Test
    void backupThatWakesAfterATakeoverLeavesAWholeSnapshot() {
        run(
                script -> {
                    script.append(List.of("a"));
                    succeeded(backUp(script));
                    script.append(List.of("b"));
                    pauseBefore(
                            "begin snapshots/00000002.jsonl", () -> succeeded(commands.prune(1)));

                    assertThat(backUp(script).messages()).contains("already exists");

                    assertThat(restored(script, 2)).containsExactly("a", "b");
                });
    }

    /** Runs another command after the first one has checked its lock. */
    private void pauseBefore(String paused, Runnable meanwhile) {
        inject(
                request -> {
                    if (request.equals(paused)) {
                        inject(Fault.NONE);
                        meanwhile.run();
                    }
                });
    }

    @Test
    void readOnlyCredentialsRestoreDespiteAnAbandonedLock() {
        run(
                script -> {
                    for (String entry : List.of("a", "b", "c", "d")) {
                        script.append(List.of(entry));
                        script.clients.insist(new Command.Roll(TOPIC));
                    }
                    refuse("delete locks/.*");
                    assertThat(succeeded(backUp(script)).messages())
                            .contains("may still be locked");
                    refuse("(?!read|list).*");
                    assertThat(backUp(script).messages())
                            .isEqualToIgnoringNewLines("access denied");
                    assertThat(succeeded(commands.verify()).messages()).contains("without a lock");
                    bucket.requests.clear();

                    assertThat(restored(script, 1)).containsExactly("a", "b", "c", "d");

                    assertThat(bucket.requests)
                            .as("the index, the verification and the load")
                            .filteredOn(request -> request.startsWith("read packs/"))
                            .hasSize(3);
                });
    }

    @Test
    void runUsesThePacksOfAFailedFirstRunButRefusesOtherObjects() {
        run(
                script -> {
                    script.append(List.of("a"));
                    putBack(Map.of("photos/1", new byte[1]));
                    assertThat(backUp(script).messages())
                            .contains("contains photos/ and is not a backup");
                    putBack(Map.of());
                    refuse("commit snapshots/.*");
                    assertThat(backUp(script).isDone()).isFalse();
                    refuse("begin packs/.*");

                    succeeded(backUp(script));

                    assertThat(restored(script, 1)).containsExactly("a");
                });
    }

    private void refuse(String requests) {
        inject(
                request -> {
                    if (request.matches(requests)) {
                        throw new StoreException(Kind.REFUSED, "access denied");
                    }
                });
    }

    private void inject(Fault fault) {
        bucket.before = fault;
        bucket.after = fault;
    }

    private Result backUp(Script script) {
        return script.clients.await(BlockingClient.start(script.clients, commands::backUp));
    }

    private List<String> restored(Script script, int snapshot) {
        succeeded(
                script.clients.await(
                        BlockingClient.start(
                                script.clients,
                                link -> commands.restore(link, snapshot, Map.of(TOPIC, "copy")))));
        return Backups.read(script.clients, "copy").values().stream()
                .map(stored -> stored.record().payload().toString())
                .toList();
    }

    /** Includes the unfinished uploads. */
    private Map<String, byte[]> files() {
        var files = new TreeMap<String, byte[]>();
        try (Stream<Path> all = Files.walk(dir)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                files.put(dir.toUri().relativize(file.toUri()).getPath(), Files.readAllBytes(file));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return files;
    }

    private void putBack(Map<String, byte[]> files) {
        try {
            for (String key : files().keySet()) {
                bucket.delete(key);
            }
            for (var file : files.entrySet()) {
                bucket.create(file.getKey(), file.getValue());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static Result succeeded(Result result) {
        assertThat(result.isDone()).as(result.messages()).isTrue();
        return result;
    }

    private static void run(Consumer<Script> steps) {
        Script.run(
                new Timeline(1, Optional.empty()),
                1,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    steps.accept(script);
                });
    }
}
