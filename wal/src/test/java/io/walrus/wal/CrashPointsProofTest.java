package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import io.walrus.wal.proof.Simulation;
import io.walrus.wal.schedule.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One life in which everything happens once, and dies in the middle of every single call to the
 * disk: between create and directory sync, between rename and directory sync, in every write and
 * every force; and then again while it recovers from that.
 *
 * <p>Under one policy all backends make nearly the same calls, so the quick build gives each call
 * to one backend in turn. It cuts the power in every call under every policy. For the other
 * crashes, the three policies that sync later also take turns.
 */
@Tag("slow")
final class CrashPointsProofTest {

    private static final int CALLS_MAX = 2_000;
    private static final int CALLS_AT_ONCE = 16;

    private static final List<FsyncPolicy> SYNCING_LATER =
            List.of(
                    FsyncPolicy.none(),
                    FsyncPolicy.every(Duration.ofHours(1)),
                    FsyncPolicy.window(Duration.ofHours(1)));

    private enum Layout {
        OWN_FILES,
        SHARED_FILES,
        DIRECT_IO
    }

    static Stream<Arguments> logs() {
        return Stream.concat(Stream.of(FsyncPolicy.each()), SYNCING_LATER.stream())
                .flatMap(policy -> Backends.here().map(backend -> Arguments.of(policy, backend)));
    }

    @ParameterizedTest
    @MethodSource("logs")
    void aPowerCutInTheMiddleOfAnyCallBreaksNoPromise(FsyncPolicy policy, Backend backend) {
        requireAllSurvived(
                call -> hasTurn(call, backend),
                calls ->
                        IntStream.range(0, Effort.of(1, 3))
                                        .filter(
                                                seed ->
                                                        life(
                                                                policy, backend, calls, seed, true,
                                                                List.of()))
                                        .count()
                                > 0);
    }

    @ParameterizedTest
    @MethodSource("logs")
    void aProcessThatDiesInTheMiddleOfAnyCallBreaksNoPromise(FsyncPolicy policy, Backend backend) {
        requireAllSurvived(
                call -> hasTurn(call, policy, backend),
                calls -> life(policy, backend, calls, calls, false, List.of()));
    }

    /** The life deletes a large part of its shared log, so the cleaner runs in it. */
    @ParameterizedTest
    @MethodSource("logs")
    void aCrashInAnyCallBreaksNoPromiseOfTopicsInSharedFiles(FsyncPolicy policy, Backend backend) {
        requireAllSurvived(
                call -> hasTurn(call, policy, backend),
                calls ->
                        life(
                                policy,
                                backend,
                                Layout.SHARED_FILES,
                                calls,
                                calls,
                                calls % 4 != 0,
                                calls % 5 == 0 ? List.of(calls % 60) : List.of()));
    }

    @Test
    void aCrashInAnyCallBreaksNoPromiseWithDirectIo() {
        requireAllSurvived(
                call -> hasTurn(call, Backend.MAPPED),
                calls ->
                        life(
                                FsyncPolicy.each(),
                                Backend.MAPPED,
                                Layout.DIRECT_IO,
                                calls,
                                calls,
                                calls % 4 != 0,
                                List.of()));
    }

    /** Of each number of calls, on every core, up to one that is more than a life has. */
    private static void requireAllSurvived(IntPredicate isTried, IntPredicate isCutIn) {
        int calls = 0;
        boolean cut = true;
        for (; cut; calls += CALLS_AT_ONCE) {
            assertThat(calls).isLessThan(CALLS_MAX);
            cut =
                    IntStream.range(calls, calls + CALLS_AT_ONCE)
                                    .parallel()
                                    .filter(isTried)
                                    .filter(call -> !isCutIn.test(call))
                                    .count()
                            == 0;
        }
        assertThat(calls).isGreaterThan(40);
    }

    private static boolean hasTurn(int call, FsyncPolicy policy, Backend backend) {
        int turn = SYNCING_LATER.indexOf(policy);
        int turns = SYNCING_LATER.size();
        return Effort.IS_THOROUGH || turn < 0
                ? hasTurn(call, backend)
                : call % turns == turn && hasTurn(call / turns, backend);
    }

    private static boolean hasTurn(int number, Backend backend) {
        List<Backend> all = Backends.here().toList();
        return number % Effort.of(all.size(), 1) == Effort.of(all.indexOf(backend), 0);
    }

    @ParameterizedTest
    @MethodSource("logs")
    void recoveryThatIsCutShortTwiceIsAsGoodAsOne(FsyncPolicy policy, Backend backend) {
        // Shares no factor with 20, so that every opening and every number of calls has its turn.
        int step = Effort.of(11, 1);
        IntStream.range(0, 13 * 20)
                .filter(n -> n % step == 0 && hasTurn(n / step, backend))
                .parallel()
                .forEach(
                        n -> {
                            int calls = 10 + n / 20 * 7;
                            int opening = n % 20 * 3;
                            List<Integer> sooner = List.of(opening, opening / 2);
                            List<Integer> later = List.of(opening, opening + 5);
                            life(policy, backend, calls, opening, true, sooner);
                            life(policy, backend, calls, opening, false, later);
                        });
    }

    private static boolean life(
            FsyncPolicy policy,
            Backend backend,
            int calls,
            int seed,
            boolean machineToo,
            List<Integer> openingCalls) {
        return life(policy, backend, Layout.OWN_FILES, calls, seed, machineToo, openingCalls);
    }

    private static boolean life(
            FsyncPolicy policy,
            Backend backend,
            Layout layout,
            int calls,
            int seed,
            boolean machineToo,
            List<Integer> openingCalls) {
        // A policy is not serializable.
        int policyIndex = SYNCING_LATER.indexOf(policy);
        try {
            return Scheduler.run(
                    (long) seed * CALLS_MAX + calls,
                    () ->
                            script(policyIndex, backend, layout, seed)
                                    .cutAfter(calls, machineToo, openingCalls));
        } catch (AssertionError broken) {
            throw new AssertionError(
                    "crash in call %d, openings %s, seed %d, %s: %s"
                            .formatted(
                                    calls,
                                    openingCalls,
                                    seed,
                                    machineToo ? "power cut" : "process crash",
                                    broken.getMessage()),
                    broken);
        }
    }

    private static Simulation.Script script(
            int policyIndex, Backend backend, Layout layout, int seed) {
        FsyncPolicy policy = policyIndex < 0 ? FsyncPolicy.each() : SYNCING_LATER.get(policyIndex);
        var script = new Simulation.Script(policy, backend, seed, SeededLife::open);
        return switch (layout) {
            case OWN_FILES -> script;
            case SHARED_FILES -> script.sharingFiles();
            case DIRECT_IO -> script.sharingFiles().usingDirectIo();
        };
    }
}
