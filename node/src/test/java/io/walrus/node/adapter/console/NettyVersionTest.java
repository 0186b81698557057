package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.Version;
import java.lang.module.ModuleDescriptor;
import org.junit.jupiter.api.Test;

class NettyVersionTest {

    /** The first version with the fix for CVE-2026-89044. */
    private static final ModuleDescriptor.Version FIXED =
            ModuleDescriptor.Version.parse("4.2.18.Final");

    @Test
    void everyNettyJarHasTheSecurityFix() {
        assertThat(Version.identify().values())
                .map(jar -> ModuleDescriptor.Version.parse(jar.artifactVersion()))
                .isNotEmpty()
                .allMatch(version -> version.compareTo(FIXED) >= 0);
    }
}
