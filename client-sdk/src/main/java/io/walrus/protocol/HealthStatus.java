package io.walrus.protocol;

import java.util.Locale;

/** The health of a cluster in one word, as {@code HEALTH} reports it. */
public enum HealthStatus {
    /** Nothing is wrong. */
    HEALTHY(0),
    /** The cluster serves every request, but a node is out of service or a repair is due. */
    DEGRADED(1),
    /** Some requests cannot be served. */
    FAILING(2);

    private final int number;

    HealthStatus(int number) {
        this.number = number;
    }

    /** Returns the value of the metric {@code walrus_health}. */
    public int number() {
        return number;
    }

    /** Returns the name in JSON, such as {@code degraded}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
