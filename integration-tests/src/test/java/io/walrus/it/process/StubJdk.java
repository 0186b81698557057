package io.walrus.it.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Replaces the JVM with a script, for tests of the launcher alone. */
final class StubJdk {
    /** A command prints its arguments and runs until its input ends. Training writes its own. */
    private static final String JAVA =
            """
            case " $* " in *" -jar "*) echo "$@"; while read -r _; do :; done; exit 0 ;; esac
            for word; do
              case $word in -XX:AOTCache=*|-XX:ArchiveClassesAtExit=*) echo "$@" >"${word#*=}" ;; esac
            done
            """;

    private StubJdk() {}

    static void writeJava(Path bin) throws IOException {
        writeCommand(bin, "java", JAVA);
    }

    static void writeCommand(Path bin, String name, String script) throws IOException {
        Path file = Files.createDirectories(bin).resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** Prepares a run of the launcher that inherits no JVM options. */
    static ProcessBuilder launcher(Path javaHome, Path cache, String line) {
        var builder = new ProcessBuilder(WalrusJar.path().resolveSibling("walrus").toString());
        builder.command().addAll(List.of(line.split(" ")));
        builder.environment().keySet().removeIf(name -> name.endsWith("_OPTIONS"));
        builder.environment().put("JAVA_HOME", javaHome.toString());
        builder.environment().put("XDG_CACHE_HOME", cache.toString());
        return builder;
    }
}
