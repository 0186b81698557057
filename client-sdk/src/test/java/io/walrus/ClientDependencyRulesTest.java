package io.walrus;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.zip.GZIPInputStream;

/** Which package of this module may use which, and which libraries. */
@AnalyzeClasses(packages = "io.walrus", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ClientDependencyRulesTest {

    @ArchTest
    static final ArchRule commandLineCallsClientCallsProtocol =
            layeredArchitecture()
                    .consideringOnlyDependenciesInLayers()
                    .layer("cli")
                    .definedBy("io.walrus.cli..")
                    .layer("client")
                    .definedBy("io.walrus.client..")
                    .layer("protocol")
                    .definedBy("io.walrus.protocol..")
                    .whereLayer("cli")
                    .mayNotBeAccessedByAnyLayer()
                    .whereLayer("client")
                    .mayOnlyBeAccessedByLayers("cli");

    @ArchTest
    static final ArchRule protocolUsesOnlyBuffersOfVertx =
            classes()
                    .that()
                    .resideInAnyPackage("io.walrus.protocol..", "io.walrus.internal.wire")
                    .should()
                    .onlyDependOnClassesThat()
                    .resideInAnyPackage(
                            "java..",
                            "io.walrus.protocol..",
                            "io.walrus.internal.wire",
                            "io.vertx.core.buffer..");

    @ArchTest
    static final ArchRule onlyListedClassesUseInternalsOfVertx =
            noClasses()
                    .that()
                    .resideInAPackage("io.walrus..")
                    .and()
                    .doNotHaveSimpleName("UndeployHook")
                    .and()
                    .doNotHaveSimpleName("RunningStreams")
                    .and()
                    .doNotHaveSimpleName("VertxShutdown")
                    .and()
                    .doNotHaveSimpleName("Contexts")
                    .and()
                    .doNotHaveSimpleName("ContextTimers")
                    .and()
                    .doNotHaveSimpleName("CallerContext")
                    .and()
                    .doNotHaveSimpleName("HostLookups")
                    .and()
                    .doNotHaveSimpleName("KeepAlive")
                    .and()
                    .doNotHaveSimpleName("NettyCheck")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "io.vertx.core.internal..", "io.vertx.core.impl..", "io.netty..");

    @ArchTest
    static final ArchRule onlyTheCommandLineUsesItsLibraries =
            noClasses()
                    .that()
                    .resideOutsideOfPackage("io.walrus.cli..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "picocli..",
                            "org.jline..",
                            "me.tongfei..",
                            "com.github.freva..",
                            "org.HdrHistogram..");

    /** A codec loads its fallback only after it has found the library on the class path. */
    @ArchTest
    static final ArchRule onlyTheCommandLineAndCodecFallbacksUseCommons =
            noClasses()
                    .that()
                    .resideOutsideOfPackage("io.walrus.cli..")
                    .and()
                    .haveNameNotMatching("io\\.walrus\\.internal\\.\\w+Framing\\$Fallback")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.apache.commons..");

    @ArchTest
    static final ArchRule onlyOnePackageUsesMicrometer =
            noClasses()
                    .that()
                    .resideOutsideOfPackage("io.walrus.client.micrometer")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage("io.micrometer..", "io.walrus.client.micrometer");

    @ArchTest
    static final ArchRule onlyTheJsonCodecUsesDatabind =
            noClasses()
                    .that()
                    .haveNameNotMatching(
                            ".*\\.Jackson(Json|Defaults|Losses|Properties|Watcher)(\\$.*)?")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("com.fasterxml.jackson.databind..");

    /** It ends silently at a member that is damaged or has not arrived yet. */
    @ArchTest
    static final ArchRule gzipIsNotReadWithTheJdk =
            noClasses().should().dependOnClassesThat().belongToAnyOf(GZIPInputStream.class);

    @ArchTest
    static final ArchRule onlyOneClassUsesTheLineEditor =
            noClasses()
                    .that()
                    .haveNameNotMatching(".*\\.ReplTerminal(\\$.*)?")
                    .and()
                    .resideInAPackage("io.walrus..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.jline..");

    @ArchTest
    static final ArchRule onlyOneClassUsesTheTableLibrary =
            noClasses()
                    .that()
                    .doNotHaveSimpleName("TextTable")
                    .and()
                    .resideInAPackage("io.walrus..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("com.github.freva..");

    @ArchTest
    static final ArchRule commandsDoNotUseTheEntryPoint =
            noClasses()
                    .that()
                    .resideInAPackage("io.walrus.cli.*")
                    .should()
                    .dependOnClassesThat()
                    .haveSimpleName("WalrusCommandLine");

    @ArchTest
    static final ArchRule connectionsHaveOnePublicEntryPoint =
            classes()
                    .that()
                    .resideInAPackage("io.walrus.client.connection")
                    .and()
                    .areTopLevelClasses()
                    .and()
                    .doNotHaveSimpleName("Connections")
                    .should()
                    .notBePublic();

    @ArchTest
    static final ArchRule commandLineHasOnePublicEntryPoint =
            classes()
                    .that()
                    .resideInAPackage("io.walrus.cli")
                    .and()
                    .doNotHaveSimpleName("WalrusCommandLine")
                    .and()
                    .doNotHaveSimpleName("CliStreams")
                    .should()
                    .notBePublic();
}
