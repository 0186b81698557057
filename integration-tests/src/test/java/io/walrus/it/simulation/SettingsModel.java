package io.walrus.it.simulation;

import io.walrus.it.simulation.PartitionModel.Rules;
import io.walrus.protocol.Retention;
import java.time.Duration;
import java.util.Optional;

/** What a user expects each change of a topic's settings to mean. */
final class SettingsModel {

    Retention clusterRule = Retention.EVERYTHING;
    Optional<Retention> ownRule = Optional.empty();
    long lagMillisMin;
    long tombstoneMillis = Duration.ofDays(1).toMillis();
    private boolean compacts;

    Rules rules() {
        Retention rule = ownRule.orElse(compacts ? Retention.EVERYTHING : clusterRule);
        return new Rules(
                rule,
                rule.unread() && !hasLimit(rule) && !compacts,
                compacts,
                lagMillisMin,
                tombstoneMillis);
    }

    void startCompacting() {
        compacts = true;
    }

    /** The cluster's rule never applies to a compacted topic, which only loses its own limits. */
    void followCluster() {
        ownRule =
                compacts
                        ? Optional.of(new Retention(0, 0, 0, rules().retention().unread()))
                        : Optional.empty();
    }

    /** Turning one kind of removal off never starts another. */
    void stopCompacting() {
        if (compacts) {
            ownRule =
                    Optional.of(
                            ownRule.filter(SettingsModel::hasLimit).orElse(Retention.EVERYTHING));
        }
        compacts = false;
    }

    static boolean hasLimit(Retention rule) {
        return rule.ageMillis() > 0 || rule.bytes() > 0 || rule.entries() > 0;
    }
}
