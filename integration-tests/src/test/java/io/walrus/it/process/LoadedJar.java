package io.walrus.it.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Runs the client commands of a runnable jar, of any version, in this JVM. The jar has its own
 * class loader, so a command uses nothing from the tests' class path.
 *
 * <p>A new JVM takes more than a second of CPU time for each command. Use {@link WalrusJar} if the
 * process itself matters, or for a command that starts a node.
 */
public final class LoadedJar {

    private static final Map<Path, ClassLoader> LOADERS = new ConcurrentHashMap<>();

    private LoadedJar() {}

    /** Runs a command that needs no input. */
    public static WalrusJar.Result run(Path jar, String... args) {
        return run(jar, new byte[0], args);
    }

    public static WalrusJar.Result run(Path jar, byte[] stdin, String... args) {
        return run(jar, stdin, false, args);
    }

    /** Also offers the commands that the node adds, such as {@code store}. Needs 0.5.0 or later. */
    public static WalrusJar.Result runWithNodeCommands(Path jar, String... args) {
        return run(jar, new byte[0], true, args);
    }

    /** Runs a command that the node adds to this build's jar, such as {@code node drain}. */
    static WalrusJar.Result runNodeCommand(String... args) {
        return runWithNodeCommands(WalrusJar.path(), args);
    }

    private static WalrusJar.Result run(
            Path jar, byte[] stdin, boolean hasNodeCommands, String[] args) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        ClassLoader loader = LOADERS.computeIfAbsent(jar, LoadedJar::load);
        // Vert.x finds its services through this loader.
        thread.setContextClassLoader(loader);
        try {
            Object streams = streams(loader, stdin, out, err);
            Object[] added =
                    hasNodeCommands ? nodeCommands(loader, streams, out, err) : new Object[0];
            int exitCode = run(loader, streams, args, () -> added);
            return new WalrusJar.Result(exitCode, out.toByteArray(), err.toString(UTF_8));
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("cannot run a command of " + jar, failed);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private static ClassLoader load(Path jar) {
        try {
            return new URLClassLoader(
                    new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
        } catch (MalformedURLException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Does what the jar's main class does, with methods that every release has. */
    private static int run(
            ClassLoader loader, Object streams, String[] args, Supplier<Object[]> nodeCommands)
            throws ReflectiveOperationException {
        Class<?> commandLine = loader.loadClass("io.walrus.cli.WalrusCommandLine");
        var fast =
                (OptionalInt)
                        commandLine
                                .getMethod("runPlain", streams.getClass(), String[].class)
                                .invoke(null, streams, args);
        if (fast.isPresent()) {
            return fast.getAsInt();
        }
        return (int)
                commandLine
                        .getMethod("run", streams.getClass(), String[].class, Supplier.class)
                        .invoke(null, streams, args, nodeCommands);
    }

    private static Object[] nodeCommands(
            ClassLoader loader, Object streams, OutputStream out, OutputStream err)
            throws ReflectiveOperationException {
        BiFunction<Throwable, Object, String> explanation =
                (failure, options) -> failure.toString();
        return (Object[])
                loader.loadClass("io.walrus.node.command.NodeCommands")
                        .getMethod(
                                "all",
                                Map.class,
                                streams.getClass(),
                                PrintStream.class,
                                PrintStream.class,
                                BiFunction.class)
                        .invoke(
                                null,
                                Map.of(),
                                streams,
                                new PrintStream(out, true, UTF_8),
                                new PrintStream(err, true, UTF_8),
                                explanation);
    }

    private static Object streams(
            ClassLoader loader, byte[] stdin, OutputStream out, OutputStream err)
            throws ReflectiveOperationException {
        return loader.loadClass("io.walrus.cli.CliStreams")
                .getConstructor(
                        InputStream.class,
                        OutputStream.class,
                        PrintStream.class,
                        boolean.class,
                        boolean.class,
                        boolean.class,
                        boolean.class,
                        Charset.class,
                        Path.class)
                .newInstance(
                        new ByteArrayInputStream(stdin),
                        out,
                        new PrintStream(err, true, UTF_8),
                        false,
                        false,
                        false,
                        false,
                        UTF_8,
                        Path.of("never-written"));
    }
}
