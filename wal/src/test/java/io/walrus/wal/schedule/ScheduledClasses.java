package io.walrus.wal.schedule;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;

/** Loads the classes of this module and of its tests again, as {@link Rewriter} changes them. */
final class ScheduledClasses extends ClassLoader {

    private static final ScheduledClasses LOADER = new ScheduledClasses();

    private ScheduledClasses() {
        super("scheduled", ScheduledClasses.class.getClassLoader());
    }

    /** Returns the same lambda, with the code of the scheduled classes. */
    @SuppressWarnings("unchecked") // The stream returns what was just written to it.
    static <T> Scheduler.Work<T> copy(Scheduler.Work<T> work) {
        try {
            var bytes = new ByteArrayOutputStream();
            try (var out = new ObjectOutputStream(bytes)) {
                out.writeObject(work);
            }
            try (var in = new ScheduledObjects(bytes.toByteArray())) {
                return (Scheduler.Work<T>) in.readObject();
            }
        } catch (IOException | ClassNotFoundException failed) {
            throw new IllegalArgumentException(
                    "the work may capture only serializable values: " + failed, failed);
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
            throws ClassNotFoundException {
        if (!name.startsWith("io.walrus.wal.")
                || name.startsWith(ScheduledClasses.class.getPackageName() + ".")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try (InputStream original = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (original == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = Rewriter.rewrite(original.readAllBytes());
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException failed) {
            throw new ClassNotFoundException(name, failed);
        }
    }

    private static final class ScheduledObjects extends ObjectInputStream {

        ScheduledObjects(byte[] bytes) throws IOException {
            super(new ByteArrayInputStream(bytes));
        }

        @Override
        protected Class<?> resolveClass(ObjectStreamClass type) throws ClassNotFoundException {
            return Class.forName(type.getName(), false, LOADER);
        }
    }
}
