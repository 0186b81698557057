package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TieringCommand;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Interrupts each step in the life of an object. No entry may be lost, and no object may leak. */
final class ScriptedTieringStepsTest {
    private static final List<String> COMMANDS =
            List.of(
                    "UseObjectStore",
                    "BeginUpload",
                    "AbandonUploads",
                    "PublishUpload",
                    "Offload",
                    "BeginUpload of a manifest",
                    "Fold",
                    "MarkCopy",
                    "Unfold",
                    "ForgetObjects");

    /** What becomes of a command whose proposer does not learn the outcome. */
    enum Fate {
        APPLIED,
        APPLIED_LATE,
        LOST
    }

    private final Timeline time = new Timeline(1, Optional.empty());
    private final Set<String> interrupted = new HashSet<>();
    private final Set<String> manifests = new HashSet<>();

    @ParameterizedTest
    @EnumSource
    void commandsWithUnknownOutcomesLoseAndLeakNothing(Fate fate) {
        TieredScript.run(
                time,
                tiered -> {
                    interruptCommands(
                            tiered,
                            (member, command) -> {
                                Outcome unknown =
                                        new Outcome.Unknown(
                                                new ProposalId(
                                                        member.process.id,
                                                        member.holder.storeId(),
                                                        -1),
                                                "no answer");
                                return send(member, command, fate).thenApply(sent -> unknown);
                            });

                    takeEveryStep(tiered);

                    assertThat(interrupted).containsAll(COMMANDS);
                });
    }

    @ParameterizedTest
    @EnumSource
    void crashAtEachCommandLosesAndLeaksNothing(Fate fate) {
        TieredScript.run(
                time,
                tiered -> {
                    interruptCommands(
                            tiered,
                            (member, command) ->
                                    send(member, command, fate)
                                            .thenCompose(
                                                    sent -> {
                                                        crash(
                                                                tiered.cluster.machine(
                                                                        member.process.id));
                                                        return new CompletableFuture<>();
                                                    }));

                    takeEveryStep(tiered);

                    assertThat(interrupted).containsAll(COMMANDS);
                });
    }

    @Test
    void crashAfterEachRequestLosesAndLeaksNothing() {
        TieredScript.run(
                time,
                tiered -> {
                    interruptCommands(tiered, Member::send);
                    tiered.store.afterRequest =
                            (node, request) -> {
                                String[] words = request.split(" ", 2);
                                String kind =
                                        manifests.contains(words[1]) ? " a manifest" : " entries";
                                if (interrupted.add(
                                        words[0]
                                                + (TieringChecks.isMarker(words[1])
                                                        ? " the marker"
                                                        : kind))) {
                                    crash(tiered.cluster.machine(node));
                                }
                            };

                    takeEveryStep(tiered);

                    assertThat(interrupted)
                            .contains(
                                    "creates the marker",
                                    "writes entries",
                                    "creates entries",
                                    "reads entries",
                                    "deletes entries",
                                    "creates a manifest",
                                    "reads a manifest",
                                    "deletes a manifest");
                });
    }

    private void takeEveryStep(TieredScript tiered) {
        tiered.fill(16);
        tiered.store.set(SimulatedStore.Condition.TRUNCATING);
        tiered.tier();
        tiered.await("a failed upload", () -> tiered.checks.commands.contains("AbandonUploads"));
        tiered.store.set(SimulatedStore.Condition.UP);
        tiered.awaitOffloaded();
        tiered.losePiece();
        tiered.store.repair();
        tiered.checks.awaitSettled();
        tiered.assertEveryNodeReadsAll();
        tiered.deleteTopic();
        assertThat(tiered.store.keys()).allMatch(TieringChecks::isMarker);
    }

    /** Passes the first command of each kind to the fault. */
    private void interruptCommands(
            TieredScript tiered,
            BiFunction<Member, MetadataCommand, CompletionStage<Outcome>> fault) {
        tiered.cluster.consensus.proposer =
                (member, command) -> {
                    if (!member.process.isAlive()) {
                        return new CompletableFuture<>();
                    }
                    String step = command.getClass().getSimpleName();
                    if (command instanceof TieringCommand.BeginUpload begin
                            && member.view()
                                    .segment(begin.upload().segment())
                                    .filter(SegmentMetadata::isOffloaded)
                                    .isPresent()) {
                        manifests.add(begin.key());
                        step += " of a manifest";
                    }
                    return COMMANDS.contains(step) && interrupted.add(step)
                            ? fault.apply(member, command)
                            : member.send(command);
                };
    }

    private CompletionStage<?> send(Member member, MetadataCommand command, Fate fate) {
        if (fate == Fate.APPLIED_LATE) {
            time.afterMillis(
                    1_500,
                    () -> {
                        var _ = member.send(command);
                    });
        }
        return fate == Fate.APPLIED ? member.send(command) : member.process.delay(1);
    }

    private void crash(Machine machine) {
        machine.note("FAULT: power cut");
        machine.cutPower();
        time.afterMillis(300, machine::start);
    }
}
