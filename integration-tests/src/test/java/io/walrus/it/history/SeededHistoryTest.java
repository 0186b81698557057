package io.walrus.it.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The checker against histories made from seeds: silent on good ones, right about bad ones. */
@Tag("slow")
class SeededHistoryTest {
    private static final int GOOD_HISTORIES = Effort.of(500, 2_000);
    private static final int SPOILED_TRIES = Effort.of(100, 500);
    private static final int SPOILED_MIN = SPOILED_TRIES / 5;

    record Spoiling(String name, Function<DefectInjector, Optional<History>> way, Defect defect) {
        @Override
        public String toString() {
            return name + " is found as " + defect;
        }
    }

    static Stream<Spoiling> spoilings() {
        return Stream.of(
                new Spoiling("lostFromTheLog", DefectInjector::lostFromTheLog, Defect.LOST),
                new Spoiling("lostAfterItWasRead", DefectInjector::lostAfterItWasRead, Defect.LOST),
                new Spoiling("passedOver", DefectInjector::passedOver, Defect.LOST),
                new Spoiling(
                        "deliveredTwice", DefectInjector::deliveredTwice, Defect.DELIVERED_TWICE),
                new Spoiling("wentBack", DefectInjector::wentBack, Defect.CURSOR_WENT_BACK),
                new Spoiling("falseEmpty", DefectInjector::falseEmpty, Defect.FALSE_EMPTY),
                new Spoiling(
                        "nothingWhereSomethingIs",
                        DefectInjector::nothingWhereSomethingIs,
                        Defect.FALSE_EMPTY),
                new Spoiling(
                        "deletedCameBack",
                        DefectInjector::deletedCameBack,
                        Defect.DELETED_CAME_BACK),
                new Spoiling("phantom", DefectInjector::phantom, Defect.PHANTOM),
                new Spoiling(
                        "readBeforeItWasSent", DefectInjector::readBeforeItWasSent, Defect.PHANTOM),
                new Spoiling(
                        "refusedYetThere",
                        DefectInjector::refusedYetThere,
                        Defect.REFUSED_YET_THERE),
                new Spoiling("writtenTwice", DefectInjector::writtenTwice, Defect.DUPLICATED),
                new Spoiling("swappedInTime", DefectInjector::swappedInTime, Defect.REORDERED),
                new Spoiling(
                        "swappedInThePipe", DefectInjector::swappedInThePipe, Defect.REORDERED),
                new Spoiling(
                        "doneCameAgain", DefectInjector::doneCameAgain, Defect.DONE_CAME_AGAIN),
                new Spoiling("keyOvertaken", DefectInjector::keyOvertaken, Defect.KEY_OVERTAKEN),
                new Spoiling(
                        "otherEntryAtThePlace",
                        DefectInjector::otherEntryAtThePlace,
                        Defect.OFFSET_CHANGED_MEANING),
                new Spoiling(
                        "offsetLeftOut", DefectInjector::offsetLeftOut, Defect.OFFSET_LEFT_OUT),
                new Spoiling("sealedTwice", DefectInjector::sealedTwice, Defect.SEAL_CHANGED),
                new Spoiling(
                        "writtenBehindTheSeal",
                        DefectInjector::writtenBehindTheSeal,
                        Defect.SEAL_CHANGED),
                new Spoiling(
                        "unansweredAfterHealing",
                        DefectInjector::unansweredAfterHealing,
                        Defect.NOT_RECOVERED),
                new Spoiling(
                        "silentAfterHealing",
                        DefectInjector::silentAfterHealing,
                        Defect.NOT_RECOVERED));
    }

    @Test
    void goodHistoriesGiveNoViolation() {
        for (long seed = 1; seed <= GOOD_HISTORIES; seed++) {
            assertThat(HistoryChecker.check(SimulatedLog.run(seed))).as("seed %d", seed).isEmpty();
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("spoilings")
    void anInjectedDefectIsFoundAndNamed(Spoiling spoiling) {
        int spoiled = 0;
        for (long seed = 1; seed <= SPOILED_TRIES; seed++) {
            Optional<History> bad =
                    spoiling.way().apply(new DefectInjector(SimulatedLog.run(seed), seed));
            if (bad.isPresent()) {
                spoiled++;
                List<Violation> violations = HistoryChecker.check(bad.get());
                assertThat(violations)
                        .as("seed %d", seed)
                        .extracting(Violation::defect)
                        .contains(spoiling.defect());
            }
        }
        assertThat(spoiled).as("histories that could be spoiled").isGreaterThan(SPOILED_MIN);
    }

    @Test
    void everyDefectCanBeInjected() {
        Set<Defect> injected =
                spoilings()
                        .map(Spoiling::defect)
                        .collect(Collectors.toCollection(() -> EnumSet.noneOf(Defect.class)));

        assertThat(injected).isEqualTo(EnumSet.allOf(Defect.class));
    }

    /** Silence proves nothing about histories in which nothing goes wrong. */
    @Test
    void correctHistoriesHaveStoredAndLostUnknownAppends() {
        int there = 0;
        int notThere = 0;
        int unansweredGets = 0;
        for (long seed = 1; seed <= SPOILED_TRIES; seed++) {
            TopicHistory topic = TopicHistory.split(SimulatedLog.run(seed)).iterator().next();
            for (Operation.Put put : topic.puts()) {
                if (put.answer() instanceof Operation.PutAnswer.Unknown) {
                    boolean seen = topic.placeOf(put.value()).isPresent();
                    there += seen ? 1 : 0;
                    notThere += seen ? 0 : 1;
                }
            }
            unansweredGets +=
                    (int)
                            topic.cursors().values().stream()
                                    .flatMap(List::stream)
                                    .filter(
                                            get ->
                                                    get.answer()
                                                            instanceof Operation.GetAnswer.Unknown)
                                    .count();
        }
        assertThat(there).isGreaterThan(SPOILED_TRIES);
        assertThat(notThere).isGreaterThan(SPOILED_TRIES);
        assertThat(unansweredGets).isGreaterThan(SPOILED_TRIES);
    }
}
