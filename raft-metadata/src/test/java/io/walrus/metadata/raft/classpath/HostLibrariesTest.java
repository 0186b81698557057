package io.walrus.metadata.raft.classpath;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HostLibrariesTest {

    @Test
    void unmergedServiceFilesAreNotBlamedOnProtobuf() throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (var loader = new UnmergedJar()) {
            Thread.currentThread().setContextClassLoader(loader);
            Method check =
                    loader.loadClass(HostLibraries.class.getName()).getMethod("requireProtobuf");

            assertThatThrownBy(() -> check.invoke(null))
                    .cause()
                    .hasMessageContaining("must merge the files in META-INF/services")
                    .hasMessageNotContaining("protobuf");
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /** Has the classes of this JVM, but only JRaft's own service files. */
    private static final class UnmergedJar extends URLClassLoader {
        UnmergedJar() throws IOException {
            super(classPath(), ClassLoader.getPlatformClassLoader());
        }

        private static URL[] classPath() throws IOException {
            var urls = new ArrayList<URL>();
            for (String entry :
                    System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                urls.add(Path.of(entry).toUri().toURL());
            }
            return urls.toArray(URL[]::new);
        }

        @Override
        public Enumeration<URL> findResources(String name) throws IOException {
            List<URL> found = Collections.list(super.findResources(name));
            found.removeIf(
                    url ->
                            name.startsWith("META-INF/services/com.alipay")
                                    && !url.getPath().contains("jraft-core"));
            return Collections.enumeration(found);
        }
    }
}
