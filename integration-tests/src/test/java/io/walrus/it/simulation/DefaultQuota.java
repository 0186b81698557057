package io.walrus.it.simulation;

import io.walrus.internal.Policy;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ChangeAccess;
import io.walrus.protocol.Command;
import io.walrus.report.ReportJson;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** An administrator who changes the quota that all clients of a node share. */
final class DefaultQuota {

    /** Still makes the nodes count the bytes, and a backup copy the policy. */
    private static final int AMPLE_RATE = 1 << 30;

    private static final int TINY_RATE = 1;

    private final Clients clients;

    DefaultQuota(Clients clients) {
        this.clients = clients;
    }

    void keepChanging() {
        List<Integer> rates = List.of(4 << 10, 32 << 10, 256 << 10);
        clients.repeat(4_000, () -> clients.connect().send(limit(clients.time.oneOf(rates))));
    }

    void set(int bytesPerSecond) {
        clients.insist(limit(bytesPerSecond));
    }

    /** Slows down even a client that is alone. */
    void tighten() {
        set(TINY_RATE);
    }

    /** Lets all waiting requests start. */
    void relax() {
        set(AMPLE_RATE);
    }

    /** Returns what {@link #relax} leaves in the metadata. */
    AccessPolicy relaxed() {
        return AccessPolicy.NONE.with(
                ChangeAccess.ofQuotas(
                        quotas(AMPLE_RATE).stream()
                                .map(
                                        one ->
                                                new ChangeAccess.Quota(
                                                        one.user(),
                                                        one.name(),
                                                        Optional.of((double) AMPLE_RATE)))
                                .toList()));
    }

    private static Command limit(int bytesPerSecond) {
        var change =
                new Policy.Change(
                        Policy.ofQuotas(quotas(bytesPerSecond)), Policy.ofQuotas(List.of()), false);
        return new Command.SetPolicy(ReportJson.write(change).encode());
    }

    private static List<Policy.Quota> quotas(double rate) {
        return Stream.of(AccessPolicy.PRODUCE_RATE, AccessPolicy.CONSUME_RATE)
                .map(name -> new Policy.Quota(AccessPolicy.DEFAULT_USER, name, rate))
                .toList();
    }
}
