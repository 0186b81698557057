package io.walrus.metadata;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which package of this module may use which. */
@Tag("slow")
final class MetadataDependencyRulesTest {
    private static final String RAFT = "io.walrus.metadata.raft..";
    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("io.walrus.metadata");

    @Test
    void onlyTheRaftPackageUsesTheRaftLibraryAndTheNetwork() {
        noClasses()
                .that()
                .resideOutsideOfPackage(RAFT)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("com.alipay..", "com.google..", "io.vertx..", "io.netty..")
                .check(CLASSES);
    }

    @Test
    void stateAndLeaseArePure() {
        noClasses()
                .that()
                .resideInAnyPackage("io.walrus.metadata", "io.walrus.metadata.lease..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.io..",
                        "java.nio..",
                        "java.net..",
                        "java.time..",
                        "com.fasterxml..",
                        "io.walrus.metadata.raft..",
                        "io.walrus.metadata.codec..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAnyPackage("io.walrus.metadata", "io.walrus.metadata.lease..")
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(Math.class, "random")
                .check(CLASSES);
    }

    @Test
    void stateDoesNotUseLeases() {
        noClasses()
                .that()
                .resideInAPackage("io.walrus.metadata")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.walrus.metadata.lease..")
                .check(CLASSES);
    }

    @Test
    void codecUsesOnlyTheState() {
        noClasses()
                .that()
                .resideInAPackage("io.walrus.metadata.codec..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.walrus.metadata.raft..", "io.walrus.metadata.lease..")
                .check(CLASSES);
    }

    @Test
    void raftPackageHasFewPublicClasses() {
        classes()
                .that()
                .resideInAPackage("io.walrus.metadata.raft")
                .and()
                .arePublic()
                .and()
                .areTopLevelClasses()
                .should()
                .haveNameMatching(
                        ".*\\.(RaftMetadata|RaftMetadataOptions|RaftStatus|MetadataStartException|NodeRemovedException|CopiedDirectoryException|OutdatedDirectoryException|ClusterReplacedException|SecondClusterException|PortRpcFactory)")
                .check(CLASSES);
    }

    @Test
    void nobodyPrintsOrReadsTheEnvironment() {
        noClasses()
                .should()
                .accessField(System.class, "out")
                .orShould()
                .accessField(System.class, "err")
                .orShould()
                .callMethod(System.class, "getenv", String.class)
                .check(CLASSES);
    }
}
