package io.walrus.node.adapter.kafka.group;

import com.yammer.metrics.core.MetricsRegistry;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.task.Scheduler;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/** Configures Kafka's coordinator. Every setting that is not named here has Kafka's default. */
final class ShardFactory {

    static final int MEMBERS_MAX = 10_000;

    private static final System.Logger LOG = System.getLogger(ShardFactory.class.getName());

    /** The settings that all nodes share, which excludes the initial rebalance delay. */
    static final GroupCoordinatorConfig CONFIG = configWith(0);

    private ShardFactory() {}

    private static GroupCoordinatorConfig configWith(int rebalanceDelayMillis) {
        return new GroupCoordinatorConfig(
                new AbstractConfig(
                        GroupCoordinatorConfig.CONFIG_DEF,
                        Map.of(
                                GroupCoordinatorConfig.GROUP_INITIAL_REBALANCE_DELAY_MS_CONFIG,
                                        rebalanceDelayMillis,
                                GroupCoordinatorConfig.GROUP_MAX_SIZE_CONFIG, MEMBERS_MAX,
                                GroupCoordinatorConfig.CONSUMER_GROUP_MAX_SIZE_CONFIG, MEMBERS_MAX),
                        false));
    }

    static GroupCoordinatorShard create(
            StoredOffsets stored, ShardTasks tasks, Scheduler scheduler, int rebalanceDelayMillis) {
        var logs = new DebugLogs();
        // These registries start no threads and publish nothing, unlike the default ones.
        var metrics = new GroupCoordinatorMetrics(new MetricsRegistry(), new Metrics());
        return new GroupCoordinatorShard.Builder(
                        configWith(rebalanceDelayMillis), new GroupConfigs.Manager(stored.state()))
                .withAuthorizerPlugin(Optional.empty())
                .withLogContext(logs)
                .withSnapshotRegistry(new SnapshotRegistry(logs))
                .withTime(new ShardTime(tasks, scheduler))
                .withTimer(tasks.timer())
                .withExecutor(tasks.executor())
                .withCoordinatorMetrics(metrics)
                .withTopicPartition(new TopicPartition(OffsetsTopic.NAME, stored.index()))
                .build();
    }

    /**
     * Kafka logs several lines for each member that joins, so it logs only if this package is at
     * level DEBUG. Its failures reach {@link Shard} as exceptions and are logged there.
     */
    private static final class DebugLogs extends LogContext {
        @Override
        public Logger logger(Class<?> source) {
            return LOG.isLoggable(System.Logger.Level.DEBUG)
                    ? logger(ShardFactory.class.getPackageName())
                    : NOPLogger.NOP_LOGGER;
        }
    }

    private record ShardTime(ShardTasks tasks, Scheduler scheduler) implements Time {
        @Override
        public long milliseconds() {
            return tasks.currentTimeMillis();
        }

        @Override
        public long nanoseconds() {
            return scheduler.nanoTime();
        }

        @Override
        public void sleep(long millis) {
            throw new UnsupportedOperationException("the coordinator's thread must not block");
        }

        @Override
        public void waitObject(Object monitor, Supplier<Boolean> condition, long deadlineMillis) {
            throw new UnsupportedOperationException("the coordinator's thread must not block");
        }
    }
}
