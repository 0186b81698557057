package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedLog;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.commons.support.ReflectionSupport;
import org.reactivestreams.tck.TestEnvironment;
import org.reactivestreams.tck.flow.FlowPublisherVerification;

/**
 * Runs the Reactive Streams TCK against the subscription that all publishers share. The TCK is
 * written for TestNG, so its methods are called directly, and a skipped optional rule fails.
 */
class PublisherTckTest {

    /** Only a failing test waits this long. */
    private static final int SIGNAL_MILLIS = 30_000;

    /** How long the TCK watches for a signal that must not arrive. */
    private static final int SILENCE_MILLIS = 10;

    private static final Vertx VERTX = Vertx.vertx();

    @AfterAll
    static void closeVertx() {
        await(VERTX.close());
    }

    @TestFactory
    Stream<DynamicTest> publisherFollowsTheSpecification() {
        // The methods whose names begin with "untested" are empty placeholders.
        List<Method> rules =
                Stream.of(FlowPublisherVerification.class.getMethods())
                        .filter(rule -> rule.getName().matches("(required|optional|stochastic)_.*"))
                        .sorted(Comparator.comparing(Method::getName))
                        .toList();
        assertThat(rules).hasSizeGreaterThan(30);
        return rules.stream()
                .map(rule -> DynamicTest.dynamicTest(rule.getName(), () -> check(rule)));
    }

    private static void check(Method rule) {
        if (rule.getName().contains("EventuallyDropAllReferences")) {
            // The TCK collects garbage only once, when onNext may not have returned yet.
            Awaitility.await()
                    .atMost(Duration.ofMillis(SIGNAL_MILLIS))
                    .untilAsserted(() -> ReflectionSupport.invokeMethod(rule, new Verification()));
        } else {
            ReflectionSupport.invokeMethod(rule, new Verification());
        }
    }

    private static final class Verification extends FlowPublisherVerification<Entry> {

        private final TopicReaderOptions options =
                new TopicReaderOptions().setCursor("me").setEndingAtEnd(true);

        Verification() {
            super(
                    new TestEnvironment(SIGNAL_MILLIS, SILENCE_MILLIS, SILENCE_MILLIS),
                    SILENCE_MILLIS);
        }

        @Override
        public Flow.Publisher<Entry> createFlowPublisher(long entries) {
            return WalrusClient.over(VERTX, new GeneratedTopic(entries)).publisher("t", options);
        }

        @Override
        public Flow.Publisher<Entry> createFailedFlowPublisher() {
            options.setEnds(Map.of(0, Place.FIRST));
            return createFlowPublisher(0);
        }
    }

    /** A topic of any length, whose cursor forgets its commits. */
    private record GeneratedTopic(long entries) implements CommandTransport {

        @Override
        public Future<Reply> send(Command command) {
            return Future.succeededFuture(answer(command.unpinned()));
        }

        private Reply answer(Command command) {
            if (command instanceof Command.Read read) {
                int count = (int) Math.min(4, entries - read.offset());
                return new Reply.Batch(
                        1, read.offset() + count, Collections.nCopies(count, Buffer.buffer("x")));
            }
            if (command instanceof Command.Cursor) {
                return new Reply.Place(1, 0);
            }
            return command instanceof Command.Commit
                    ? Reply.ok()
                    : new ScriptedLog().with("t").apply(command);
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
