package io.walrus.it.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.vertx.core.CompositeFuture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.node.WalrusNode;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Below its adapters, the node has one asynchronous type, which is {@code CompletionStage}. */
class AsyncTypeTest {

    private static final List<String> BELOW_ADAPTERS =
            Stream.of(
                            "plane",
                            "routing",
                            "operation",
                            "segment",
                            "storage",
                            "observe",
                            "task",
                            "assembly.data",
                            "assembly.maintenance",
                            "assembly.membership")
                    .map(name -> "io.walrus.node." + name)
                    .toList();

    /** Vert.x deploys the first three, and the others use its sockets. */
    private static final String AT_VERTX =
            "RoutingVerticle|StorageVerticle|OutOfMemoryWatch|PeerLinks|PeerPool|PeerTransport|ReplyCollector";

    private static final ArchRule RULE =
            noClasses()
                    .that()
                    .haveNameNotMatching(".*\\.(" + AT_VERTX + ")(\\$.*)?")
                    .should()
                    .dependOnClassesThat()
                    .belongToAnyOf(Future.class, CompositeFuture.class, Promise.class)
                    .because("code below the adapters uses CompletionStage and task.Stages");

    @Test
    void codeBelowTheAdaptersUsesNoFutureOrPromise() {
        RULE.check(
                new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages(BELOW_ADAPTERS));
    }

    @Test
    void useOfAFutureIsReported() {
        JavaClasses api = new ClassFileImporter().importClasses(WalrusNode.class);
        assertThatThrownBy(() -> RULE.check(api)).hasMessageContaining("WalrusNode.start()");
    }
}
