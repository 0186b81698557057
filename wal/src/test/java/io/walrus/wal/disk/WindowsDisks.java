package io.walrus.wal.disk;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real disk as it does on Windows. Jimfs has the names, attributes and directories of
 * Windows, but cannot map files and lets open files be replaced. {@link #strict} adds those rules
 * to the machine's own file system, and is stricter than Windows about deleting open files.
 */
public final class WindowsDisks {

    private final Disk real = asOnWindows();

    // The monitor guards both lists.
    private final List<Held> held = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();

    /** An open file or, if it has a region, a mapping. Its path follows renames. */
    private static final class Held {
        Path path;
        final @Nullable MappedRegion region;

        Held(Path path, @Nullable MappedRegion region) {
            this.path = path;
            this.region = region;
        }
    }

    public static FileSystem jimfs() {
        return Jimfs.newFileSystem(Configuration.windows());
    }

    public static Disk asOnWindows() {
        return new RealDisk(Platform.WINDOWS);
    }

    /** Returns a disk that refuses to replace, delete or shorten files that are in use. */
    public Disk strict() {
        return proxy(Disk.class, this::onDisk);
    }

    /** Returns what was refused, which includes failures that the log has tolerated. */
    public synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    private synchronized @Nullable Object onDisk(Method method, Object[] arguments)
            throws Throwable {
        switch (method.getName()) {
            case "delete" -> refuseIf("delete", (Path) arguments[0], any -> true);
            case "rename" -> refuseIf("replace", (Path) arguments[1], any -> true);
            default -> {}
        }
        Object result = call(real, method, arguments);
        if (method.getName().equals("rename")) {
            held.stream()
                    .filter(one -> one.path.equals(arguments[0]))
                    .forEach(one -> one.path = (Path) arguments[1]);
        }
        if (result instanceof DiskFile file) {
            var open = new Held((Path) arguments[0], null);
            held.add(open);
            return proxy(DiskFile.class, (called, with) -> onFile(file, open, called, with));
        }
        return result;
    }

    private synchronized @Nullable Object onFile(
            DiskFile file, Held open, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("truncate") && (long) arguments[0] < file.size()) {
            refuseIf("shorten", open.path, one -> one.region != null);
        }
        Object result = call(file, method, arguments);
        if (result instanceof MappedRegion region) {
            held.add(new Held(open.path, region));
        } else if (method.getName().equals("close")) {
            held.remove(open);
        }
        return result;
    }

    private void refuseIf(String action, Path path, Predicate<Held> forbids) throws IOException {
        held.removeIf(one -> one.region != null && one.region.isUnmapped());
        if (held.stream().anyMatch(one -> one.path.equals(path) && forbids.test(one))) {
            violations.add(action + " " + path);
            throw new IOException("cannot %s %s while it is in use".formatted(action, path));
        }
    }

    private interface Handler {
        @Nullable Object handle(Method method, Object[] arguments) throws Throwable;
    }

    private static <T> T proxy(Class<T> type, Handler handler) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> handler.handle(method, arguments)));
    }

    private static @Nullable Object call(Object target, Method method, Object[] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getTargetException();
        }
    }
}
