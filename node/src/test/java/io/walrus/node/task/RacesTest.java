package io.walrus.node.task;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt.forClasses;

import io.walrus.node.operation.coordinator.StateLogRaces;
import io.walrus.node.routing.wait.WaitersRaces;
import io.walrus.node.storage.write.DurableQuorumRaces;
import io.walrus.testing.Effort;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Has Lincheck try the interleavings of each {@link Race}. Lincheck rewrites loaded classes,
 * including those of the JDK, so it runs in a separate JVM.
 */
@Tag("scale")
public final class RacesTest {

    private static final List<Class<?>> SUBJECTS =
            List.of(
                    MemoryBudgetRaces.class,
                    DurableQuorumRaces.class,
                    WaitersRaces.class,
                    StateLogRaces.class);

    /** Lincheck creates the {@link Actors} itself, and cannot pass arguments to them. */
    private static @Nullable Constructor<? extends Race> current;

    @Test
    void noInterleavingFailsOrDeadlocks() throws IOException, InterruptedException {
        List<String> command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+EnableDynamicAgentLoading",
                        "-Djdk.attach.allowAttachSelf=true",
                        // Lincheck reads the fields of comparators by reflection.
                        "--add-opens=java.base/java.util=ALL-UNNAMED",
                        // Lincheck runs one thread at a time. With more processors, the others
                        // would spin.
                        "-XX:ActiveProcessorCount=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        RacesTest.class.getName(),
                        Effort.IS_THOROUGH ? "2000" : "200",
                        System.getProperty("walrus.race", "Races"));
        Path output = Files.createTempFile("walrus-interleavings-", ".log");
        Process jvm =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(jvm.waitFor(10, TimeUnit.MINUTES)).as("Lincheck has finished").isTrue();
            // Lincheck warns about each field of a record, which it then reads by reflection.
            String report =
                    new String(Files.readAllBytes(output), UTF_8)
                            .replaceAll(".*Failed to get object field offset.*\\R", "");
            assertThat(jvm.exitValue()).withFailMessage("%s", report).isZero();
            assertThat(report).as("the output of at least one race").contains("Checking ");
        } finally {
            jvm.destroyForcibly().waitFor();
            Files.delete(output);
        }
    }

    /** Takes the maximum number of interleavings for each race, and a part of the races' names. */
    public static void main(String[] arguments) throws NoSuchMethodException {
        for (Class<?> subject : SUBJECTS) {
            for (Class<?> race : subject.getDeclaredClasses()) {
                if (Race.class.isAssignableFrom(race) && race.getName().contains(arguments[1])) {
                    check(race.asSubclass(Race.class), Integer.parseInt(arguments[0]));
                }
            }
        }
    }

    private static void check(Class<? extends Race> race, int interleavingsMax)
            throws NoSuchMethodException {
        System.out.println("Checking " + race.getName());
        current = race.getDeclaredConstructor();
        current.setAccessible(true);
        new ModelCheckingOptions()
                .addCustomScenario(
                        new ExecutionScenario(
                                List.of(),
                                List.of(call("first"), call("second")),
                                call("verify"),
                                null))
                .addGuarantee(forClasses(RacesTest::isThreadConfined).allMethods().ignore())
                .sequentialSpecification(NothingThrows.class)
                .minimizeFailedScenario(false)
                .iterations(0)
                .invocationsPerIteration(interleavingsMax)
                .check(Actors.class);
    }

    /** Switching threads inside buffers and streams would use up the interleavings. */
    private static boolean isThreadConfined(String type) {
        return type.startsWith("io.vertx.")
                || type.startsWith("io.netty.")
                || type.startsWith("java.util.stream.");
    }

    private static List<Actor> call(String method) throws NoSuchMethodException {
        return List.of(new Actor(Actors.class.getMethod(method), List.of()));
    }

    /** The operations that Lincheck calls. */
    public static final class Actors {
        private final Race race;

        public Actors() throws ReflectiveOperationException {
            race = Objects.requireNonNull(current).newInstance();
        }

        public void first() {
            race.first();
        }

        public void second() {
            race.second();
        }

        public void verify() {
            race.verify();
        }
    }

    /** The behaviour that Lincheck expects of the {@link Actors}. */
    public static final class NothingThrows {
        public void first() {}

        public void second() {}

        public void verify() {}
    }
}
