package io.walrus.wal.sim;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.Mappings;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.IntSupplier;

/** Disks that behave like another one but for a single method. */
public final class ChangedDisk {

    private ChangedDisk() {}

    public static Disk withAvailableBytes(Disk disk, long bytes) {
        return returning(disk, "availableBytes", bytes);
    }

    public static Disk withMappings(Disk disk, IntSupplier count, int max) {
        return returning(
                disk,
                "mappings",
                new Mappings() {
                    @Override
                    public int count() {
                        return count.getAsInt();
                    }

                    @Override
                    public int max() {
                        return max;
                    }
                });
    }

    /** Runs the action before each read through a read-only handle of the file. */
    public static Disk beforeReadsOf(Disk disk, Path file, Callable<?> action) {
        Change beforeRead = precededBy(action);
        return changing(
                Disk.class,
                disk,
                "openReadOnly",
                (arguments, open) ->
                        file.equals(arguments[0])
                                ? changing(DiskFile.class, open.call(), "read", beforeRead)
                                : open.call());
    }

    /** Runs the action before each sync of a file that was created through the returned disk. */
    public static Disk beforeSyncsOfNewFiles(Disk disk, Runnable action) {
        Change beforeSync = precededBy(Executors.callable(action));
        return changing(
                Disk.class,
                disk,
                "create",
                (arguments, create) ->
                        changing(DiskFile.class, create.call(), "force", beforeSync));
    }

    /** Refuses to overwrite and sync the file, as a full copy-on-write file system does. */
    public static Disk withoutSpaceToRewrite(Disk disk, Path file) {
        Change refusal =
                (arguments, write) -> {
                    throw new IOException(file + ": No space left on device");
                };
        return changing(
                Disk.class,
                disk,
                "open",
                (arguments, open) ->
                        file.equals(arguments[0])
                                ? changing(DiskFile.class, open.call(), "writeAndForce", refusal)
                                : open.call());
    }

    private static Change precededBy(Callable<?> action) {
        return (arguments, original) -> {
            action.call();
            return original.call();
        };
    }

    private static Disk returning(Disk disk, String name, Object result) {
        return changing(Disk.class, disk, name, (arguments, original) -> result);
    }

    private interface Change {
        Object apply(Object[] arguments, Callable<Object> original) throws Exception;
    }

    private static <T> T changing(Class<T> type, Object target, String name, Change change) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> {
                            Callable<Object> original = () -> method.invoke(target, arguments);
                            try {
                                return method.getName().equals(name)
                                        ? change.apply(arguments, original)
                                        : original.call();
                            } catch (InvocationTargetException thrown) {
                                throw thrown.getCause();
                            }
                        }));
    }
}
