package io.walrus.bench.machine;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts the harness again in a network namespace of its own, with its own mounts, so that the
 * machine is never changed, and nothing is left behind.
 */
public final class NetworkNamespace {
    private NetworkNamespace() {}

    /**
     * Runs a main class in a new namespace, and returns its exit code, or 1 if it cannot.
     *
     * @param setup shell commands that prepare the namespace
     * @param property a system property that is true in the new JVM
     */
    public static int run(
            String setup,
            String property,
            Class<?> main,
            List<String> arguments,
            PrintStream progress,
            String... jvmOptions)
            throws IOException, InterruptedException {
        try {
            Programs.run(inNamespace(setup, List.of("true")));
        } catch (IOException refused) {
            progress.println(
                    "Cannot set up a network namespace: "
                            + refused.getMessage()
                            + "\nThis suite needs Linux, util-linux and iproute2. Run it as root; in a"
                            + " container, it also needs CAP_SYS_ADMIN and CAP_NET_ADMIN.");
            return 1;
        }
        List<String> java = Machine.javaCommand(property + "=true", main, arguments);
        java.addAll(1, List.of(jvmOptions));
        return new ProcessBuilder(inNamespace(setup, java)).inheritIO().start().waitFor();
    }

    private static List<String> inNamespace(String setup, List<String> command) {
        String script = "PATH=$PATH:/usr/sbin:/sbin\nip link set lo up\n" + setup + "\nexec \"$@\"";
        List<String> all =
                new ArrayList<>(List.of("unshare", "--net", "--mount", "sh", "-ec", script, "sh"));
        all.addAll(command);
        return all;
    }
}
