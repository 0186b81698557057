package io.walrus.metadata.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.Effort;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The same for a module that promises progress too: without its rules something waits for ever. */
abstract class ProgressRulesTest extends RulesTest {

    /** The module with the promises about what happens at last. */
    abstract Model progress() throws Exception;

    abstract int progressStatesMin();

    abstract Stream<MissingRule> stuck();

    /** One in which TLC breaks every promise about progress too. */
    World quickProgress() throws Exception {
        return new World(progress(), progressStatesMin());
    }

    @Test
    @Tag("models")
    void whatGoodNodesCanDoTheyDoAtLast() throws Exception {
        World world =
                Effort.IS_THOROUGH ? new World(progress(), progressStatesMin()) : quickProgress();
        new Tlc(scratch).check(world.model()).orElseThrow(world.statesMin());
    }

    Stream<MissingRule> someStuck() {
        return some(stuck());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("someStuck")
    @Tag("models")
    void aRuleOfProgressTakenOutLeavesSomebodyWaiting(MissingRule row) throws Exception {
        row.mustBreak(progress(), scratch);
    }

    @Test
    void bothModelsHaveTheSameRules() throws Exception {
        assertThat(progress().rules()).isEqualTo(safety().rules());
    }

    @Override
    Stream<MissingRule> rows() {
        return Stream.concat(broken(), stuck());
    }

    @Override
    Set<String> promises() throws Exception {
        Set<String> promises = super.promises();
        promises.addAll(progress().promises());
        return promises;
    }
}
