package io.walrus.wal.sim;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.Mappings;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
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

    private static Disk returning(Disk disk, String name, Object result) {
        return (Disk)
                Proxy.newProxyInstance(
                        Disk.class.getClassLoader(),
                        new Class<?>[] {Disk.class},
                        (proxy, method, arguments) -> {
                            try {
                                return method.getName().equals(name)
                                        ? result
                                        : method.invoke(disk, arguments);
                            } catch (InvocationTargetException thrown) {
                                throw thrown.getCause();
                            }
                        });
    }
}
