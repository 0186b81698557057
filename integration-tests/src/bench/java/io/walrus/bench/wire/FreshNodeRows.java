package io.walrus.bench.wire;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The first requests that a node gets, beside those of a node that has worked. Each run has a new
 * node and a new topic.
 */
final class FreshNodeRows {
    private static final int REQUESTS = 1_000;
    private static final Map<String, String> WARM_UP = Map.of("WALRUS_WARM_UP", "30s");

    private FreshNodeRows() {}

    static WireRow of(String fsync) {
        Map<String, WireRow.Script> who = new LinkedHashMap<>();
        who.put(
                "idle for the time of --warmup",
                setting ->
                        median(
                                setting,
                                fsync,
                                driver ->
                                        TimeUnit.NANOSECONDS.sleep(
                                                Load.nanos(setting.warmupSeconds()))));
        who.put(
                "busy for that time",
                setting ->
                        median(
                                setting,
                                fsync,
                                driver -> {
                                    driver.ask("REGISTER before");
                                    NodeRows.latencies(
                                            setting, driver, Driver.frame("PUT", "before"));
                                }));
        who.put(
                "three seconds after ready",
                setting -> median(setting, fsync, driver -> TimeUnit.SECONDS.sleep(3)));
        who.put("just ready", setting -> median(setting, fsync, driver -> {}));
        return new WireRow(
                "fresh-" + fsync,
                "the first 1,000 PUTs of 1 KiB to a topic, one in flight, --fsync "
                        + fsync
                        + ": median time",
                "µs",
                who,
                List.of(2.0),
                true);
    }

    private interface Before {
        void run(Driver driver) throws Exception;
    }

    private static double median(WireBench.Setting setting, String fsync, Before before)
            throws Exception {
        try (Server node = Server.node(setting, WARM_UP, "--fsync", fsync);
                Driver driver = new Driver(node.port())) {
            before.run(driver);
            driver.ask("REGISTER t");
            byte[] frame = Driver.frame("PUT", "t");
            Histogram times = new Histogram(3);
            for (int i = 0; i < REQUESTS; i++) {
                long began = System.nanoTime();
                String reply = driver.send(frame);
                times.recordValue(System.nanoTime() - began);
                if (!reply.equals("OK")) {
                    throw new IOException("the server said: " + reply);
                }
            }
            return times.getValueAtPercentile(50) / 1_000.0;
        }
    }
}
