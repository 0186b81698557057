package io.walrus.wal.uring;

import io.netty.util.Version;
import io.walrus.wal.WalException;
import io.walrus.wal.disk.Disk;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Opens disks on io_uring, if this machine and this program have all that it takes. */
public final class Uring {

    private static final String NETTY_SUPPORTED = "4.2.13 and 4.2.22";

    private Uring() {}

    /**
     * A disk for one log, which closes it.
     *
     * @throws WalException IO with the reason and what to do
     */
    public static Disk disk() {
        try {
            return new UringDisk();
        } catch (RuntimeException | LinkageError refused) {
            throw new WalException(
                    WalException.Kind.IO,
                    "IO_URING is not available: "
                            + reason(refused)
                            + ". Alternatively, use the AUTO backend",
                    refused);
        }
    }

    /** Why there can be no such disk, and what to do; empty if there can. */
    public static Optional<String> obstacle() {
        try {
            new UringDisk().close();
            return Optional.empty();
        } catch (RuntimeException | LinkageError refused) {
            return Optional.of(reason(refused));
        }
    }

    static String reason(Throwable refused) {
        Throwable root = refused;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        if (isIncompatible(root)) {
            return ("all Netty jars must have the same version, between %s, but found %s "
                            + "(%s); use the Netty version that Vert.x 5 depends on")
                    .formatted(NETTY_SUPPORTED, nettyVersions(), root);
        }
        if (isMissing(root)) {
            return "netty-transport-native-io_uring for this processor architecture "
                    + "is not on the class path; add it as a dependency";
        }
        String message = Objects.toString(root.getMessage(), root.toString());
        return message + ": " + advice(root, message);
    }

    /** Netty tells most causes apart by their messages only. */
    private static String advice(Throwable root, String message) {
        if (root instanceof UnsatisfiedLinkError) {
            return "Netty's native library could not be loaded; check that it "
                    + "matches this system and that -Dio.netty.native.workdir names"
                    + " a directory that is not mounted noexec";
        }
        if (message.contains("Only supported on Linux")) {
            return "io_uring requires Linux";
        }
        if (message.contains("failed to create io_uring")) {
            return "the kernel or the container forbids io_uring; check "
                    + "/proc/sys/kernel/io_uring_disabled and the security profile";
        }
        return "fix this error to use io_uring";
    }

    /** Netty is there, but lacks a class or a member that this library or Netty itself uses. */
    private static boolean isIncompatible(Throwable root) {
        SortedSet<String> versions = nettyVersions();
        boolean lacksClass =
                root instanceof ClassNotFoundException || root instanceof NoClassDefFoundError;
        return root instanceof IncompatibleClassChangeError
                || (lacksClass
                        && (versions.size() > 1
                                || versions.stream()
                                        .anyMatch(version -> !version.startsWith("4.2."))));
    }

    /** Returns the versions of all Netty jars; empty if there are none. */
    private static SortedSet<String> nettyVersions() {
        var versions = new TreeSet<String>();
        try {
            for (Version jar : Version.identify(Uring.class.getClassLoader()).values()) {
                versions.add(jar.artifactVersion());
            }
        } catch (LinkageError noNetty) {
            versions.clear();
        }
        return versions;
    }

    private static boolean isMissing(Throwable root) {
        return root instanceof ClassNotFoundException
                || root instanceof NoClassDefFoundError
                || root instanceof java.io.FileNotFoundException;
    }
}
