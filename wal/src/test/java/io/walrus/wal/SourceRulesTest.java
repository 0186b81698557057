package io.walrus.wal;

import static com.tngtech.archunit.core.domain.JavaModifier.FINAL;
import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static com.tngtech.archunit.core.domain.JavaModifier.SYNTHETIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules about the source of this module; which package may import which is in the module map. */
@Tag("slow")
class SourceRulesTest {

    private static final String API = "io.walrus.wal";
    private static final String DISK = "io.walrus.wal.disk";
    private static final String TOOL = "io.walrus.wal.tool";

    private static final JavaClasses PRODUCTION =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages(API);

    @Test
    void onlyTheDiskOpensFiles() {
        noClasses()
                .that()
                .resideOutsideOfPackage(DISK)
                .should()
                .dependOnClassesThat(opensFiles())
                .because("faults come in at the seam, and an interrupt must never close a file")
                .check(PRODUCTION);
    }

    private static DescribedPredicate<JavaClass> opensFiles() {
        return DescribedPredicate.describe(
                "open files",
                type ->
                        type.getPackageName().startsWith("java.nio.channels")
                                || type.getName().equals("java.nio.file.Files")
                                || type.getName().equals("java.nio.file.FileSystems")
                                || type.getName().equals("java.io.RandomAccessFile")
                                || type.getName().equals("java.io.File")
                                || type.getName().startsWith("java.io.FileInput")
                                || type.getName().startsWith("java.io.FileOutput")
                                || type.getName().startsWith("java.io.FileReader")
                                || type.getName().startsWith("java.io.FileWriter"));
    }

    @Test
    void onlyTheApiIsPublicWhereUsersLook() {
        classes()
                .that()
                .resideInAPackage(API)
                .and()
                .areTopLevelClasses()
                .and()
                .doNotHaveSimpleName("package-info")
                .should()
                .haveModifier(PUBLIC)
                .check(PRODUCTION);
        classes()
                .that()
                .resideInAPackage(TOOL)
                .and()
                .areTopLevelClasses()
                .and()
                .haveModifier(PUBLIC)
                .should()
                .haveSimpleName("WalTool")
                .check(PRODUCTION);
        classes()
                .that()
                .resideInAPackage(DISK)
                .and()
                .areTopLevelClasses()
                .and()
                .haveModifier(PUBLIC)
                .should()
                .haveNameMatching(
                        ".*\\.(Closeables|Disk|DiskFile|DiskFiles|FullDisk|MappedRegion|Mappings|RealDisk|Shortage)")
                .check(PRODUCTION);
    }

    @Test
    void nothingStaticChanges() {
        fields().that()
                .haveModifier(STATIC)
                .and()
                .doNotHaveModifier(SYNTHETIC)
                .should()
                .haveModifier(FINAL)
                .because("two logs in one process share nothing")
                .check(PRODUCTION);
    }

    @Test
    void nothingReadsTheEnvironmentOrPrints() {
        noClasses()
                .that()
                .doNotHaveFullyQualifiedName(DISK + ".Platform")
                .should()
                .callMethodWhere(
                        DescribedPredicate.describe(
                                "reads the environment, or ends the process",
                                call ->
                                        call.getTargetOwner().isEquivalentTo(System.class)
                                                && (call.getName().equals("getenv")
                                                        || call.getName().equals("getProperty")
                                                        || call.getName().equals("exit"))))
                .check(PRODUCTION);
        noClasses().should().accessField(System.class, "out").check(PRODUCTION);
        noClasses().should().accessField(System.class, "err").check(PRODUCTION);
    }
}
