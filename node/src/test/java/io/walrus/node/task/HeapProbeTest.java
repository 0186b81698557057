package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.SoftReference;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class HeapProbeTest {

    /** The JVM option makes a moment without a collection count as a long time. */
    @Test
    void collectionsAfterALongIdleTimeAreNotTakenForAnError() throws Exception {
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx32m",
                                "-XX:SoftRefLRUPolicyMSPerMB=0",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Child.class.getName())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();

        assertThat(child.inputReader().lines())
                .containsExactly("after an idle hour", "right after that", "reported");
    }

    static final class Child {

        private Child() {}

        public static void main(String[] args) {
            OutOfMemory.addListener(error -> System.out.println("reported"));
            var nanos = new AtomicLong();
            var probe = new HeapProbe(false, nanos::get);
            nanos.set(TimeUnit.HOURS.toNanos(1));
            for (String step : List.of("after an idle hour", "right after that")) {
                System.out.println(step);
                var twin = new SoftReference<>(new Object());
                while (!twin.refersTo(null)) {
                    System.gc();
                }
                probe.poll();
            }
        }
    }
}
