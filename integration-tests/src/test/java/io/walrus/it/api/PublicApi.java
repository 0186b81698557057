package io.walrus.it.api;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.walrus.protocol.Verb;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The rule for what belongs to the public API: the public types of {@link #PACKAGES}, those of
 * {@link #TYPES}, and each public type that they mention in a public or protected member. All else
 * is free to change.
 */
final class PublicApi {

    static final Set<String> PACKAGES =
            Set.of(
                    "io.walrus.wal",
                    "io.walrus.wal.tool",
                    "io.walrus.client",
                    "io.walrus.client.bus",
                    "io.walrus.client.micrometer",
                    "io.walrus.text",
                    "io.walrus.protocol",
                    "io.walrus.report",
                    "io.walrus.cli",
                    "io.walrus.metadata",
                    "io.walrus.node",
                    "io.walrus.node.junit");

    static final Set<String> TYPES =
            Set.of(
                    "io.walrus.metadata.raft.RaftMetadata",
                    "io.walrus.metadata.raft.RaftMetadataOptions",
                    "io.walrus.metadata.raft.RaftStatus");

    /**
     * Sealed types that get new cases with new features, so a program needs a branch for the ones
     * that it does not know. Every other sealed type keeps its cases.
     */
    static final Set<String> GROWING =
            Set.of(
                    "io.walrus.protocol.Request",
                    "io.walrus.protocol.Command",
                    "io.walrus.protocol.Command$OnTopic",
                    "io.walrus.protocol.GroupCommand",
                    "io.walrus.protocol.GroupCommand$OfReceipts",
                    "io.walrus.protocol.GroupCommand$OfSettings",
                    "io.walrus.protocol.Refusal",
                    "io.walrus.metadata.MetadataCommand",
                    "io.walrus.metadata.MetadataCommand$OfLaterLevels",
                    "io.walrus.metadata.OperationsCommand",
                    "io.walrus.metadata.MetadataCommand$OfNodes",
                    "io.walrus.metadata.MetadataCommand$OfTopics",
                    "io.walrus.metadata.MetadataCommand$OfCursors",
                    "io.walrus.metadata.MetadataCommand$OfSegments",
                    "io.walrus.metadata.RestoreCommand",
                    "io.walrus.metadata.TieringCommand",
                    "io.walrus.metadata.TieringCommand$OfCopy",
                    "io.walrus.protocol.BackupCommand",
                    "io.walrus.protocol.RecordCommand",
                    "io.walrus.protocol.KafkaCommand",
                    "io.walrus.wal.FsyncPolicy",
                    "io.walrus.wal.ReadConsistency");

    /** The commands in this package, and their constants in {@link Verb}, are not in the API. */
    static final String INTERNAL_COMMANDS = "io.walrus.protocol.internal";

    /** Constants whose value describes the current release, and is therefore not pinned. */
    static final Set<String> CHANGING_CONSTANTS = Set.of("io.walrus.metadata.FeatureLevel.NEWEST");

    private static final Pattern OWN_TYPE = Pattern.compile("io\\.walrus\\.[\\w.$]+");

    /** Leaves out the subpackages, which have most of the classes. */
    private static final Pattern CLASS_FILE =
            Pattern.compile(".*/(" + String.join("|", PACKAGES).replace('.', '/') + ")/[^/]+");

    private PublicApi() {}

    /** The signatures of each type, by its name, from the classes on the class path. */
    static Map<String, SortedSet<String>> signatures() throws ClassNotFoundException {
        var open = new ArrayDeque<String>();
        for (JavaClass type :
                new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .withImportOption(file -> file.matches(CLASS_FILE))
                        .importPackages(PACKAGES)) {
            if (PACKAGES.contains(type.getPackageName())) {
                open.add(type.getName());
            }
        }
        open.addAll(TYPES);
        var found = new TreeMap<String, SortedSet<String>>();
        while (!open.isEmpty()) {
            String name = open.remove();
            Class<?> type = load(name);
            if (found.containsKey(name) || !isPublic(type)) {
                continue;
            }
            SortedSet<String> signatures = Signatures.of(type);
            found.put(name, signatures);
            for (String signature : signatures) {
                OWN_TYPE.matcher(signature).results().forEach(named -> open.add(named.group()));
            }
        }
        return found;
    }

    /** An enum cannot have a private constant, so the Javadoc hides such a verb instead. */
    static boolean isInternalVerb(Field field) {
        return field.getDeclaringClass() == Verb.class
                && field.isEnumConstant()
                && Verb.valueOf(field.getName()).kind().getPackageName().equals(INTERNAL_COMMANDS);
    }

    static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, false, PublicApi.class.getClassLoader());
    }

    static boolean isPublic(Class<?> type) {
        boolean seen =
                Modifier.isPublic(type.getModifiers()) || Modifier.isProtected(type.getModifiers());
        return seen
                && !type.isSynthetic()
                && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
    }
}
