package io.walrus.node.observe.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.observe.status.NodeHealth;
import io.walrus.node.observe.status.NodeStatus;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

/** Health says when the disk will be full. */
class HealthForecastTest {

    private static final long GIB = 1L << 30;

    @Test
    void nodeWhoseDiskFillsIsReadyAndSaysWhatToSet() {
        NodeHealth health = healthWith(new DiskOutlook(5 * GIB, 6 * GIB, GIB));

        assertThat(health.ready()).isTrue();
        assertThat(health.sentence())
                .contains("; the disk will be full in 5 days", "--keep-age 7d");
        assertThat(healthWith(new DiskOutlook(31 * GIB, GIB, GIB)).sentence())
                .doesNotContain("disk");
    }

    private static NodeHealth healthWith(DiskOutlook outlook) {
        var node = new FakeNodeStatus();
        InvocationHandler calls =
                (proxy, method, args) ->
                        method.getName().equals("diskForecast")
                                ? outlook.sentence()
                                : method.invoke(node, args);
        Class<?>[] types = {NodeStatus.class};
        return NodeHealth.of(
                (NodeStatus) Proxy.newProxyInstance(types[0].getClassLoader(), types, calls));
    }
}
