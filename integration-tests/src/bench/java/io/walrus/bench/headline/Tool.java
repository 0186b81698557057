package io.walrus.bench.headline;

import io.walrus.bench.wire.NatsCluster;
import io.walrus.bench.wire.Peers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A program that a part needs. */
enum Tool {
    REDIS("redis-server", "apt-get install redis-server"),
    NATS("nats-server", "install version 2.10 or newer, or Go so that the harness can build it"),
    KCAT("kcat", "apt-get install kcat");

    private static final String VERSION = "(\\d+(\\.\\d+)+)";

    private final String program;
    private final String remedy;

    Tool(String program, String remedy) {
        this.program = program;
        this.remedy = remedy;
    }

    /** Says what to install, if the program is missing. */
    Optional<String> problem() {
        boolean isAvailable =
                this == NATS ? NatsCluster.isAvailable() : Peers.onPath(program).isPresent();
        return isAvailable
                ? Optional.empty()
                : Optional.of(program + " is not on the PATH: " + remedy);
    }

    /** Names all other systems, with their versions. */
    static String peerVersions() throws Exception {
        String classPath = System.getProperty("java.class.path");
        return "Redis %s, NATS %s, Kafka %s and Chronicle Queue %s"
                .formatted(
                        versionOf(REDIS.program), versionOf(NatsCluster.binary().toString()),
                        versionAfter("kafka-server-", classPath),
                                versionAfter("chronicle-queue-", classPath));
    }

    private static String versionOf(String program) throws IOException {
        Process process = new ProcessBuilder(program, "--version").start();
        return versionAfter(
                "", new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }

    private static String versionAfter(String prefix, String text) {
        Matcher version = Pattern.compile(prefix + VERSION).matcher(text);
        return version.find() ? version.group(1) : "of an unknown version";
    }
}
