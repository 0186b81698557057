package io.walrus.node.operation.append;

import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.ViewChange;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Logs the first append without a record key to each compacted partition, because compaction keeps
 * such entries forever. Other topics pay for one look-up in a small set. Thread-safe.
 */
final class KeylessAppends {

    private static final System.Logger LOG = System.getLogger(KeylessAppends.class.getName());

    /** For each compacted partition, whether the warning is still to come. */
    private final Map<String, Boolean> watched = new ConcurrentHashMap<>();

    void onChange(ViewChange change) {
        Map<String, TopicMetadata> topics = change.view().topics();
        if (change.topics().isEmpty()) {
            watched.keySet().retainAll(topics.keySet());
        }
        for (String name : change.topics().orElse(topics.keySet())) {
            TopicMetadata topic = topics.get(name);
            if (topic != null && TopicSettings.isCompactionEnabled(topic.settings())) {
                watched.putIfAbsent(name, true);
            } else {
                watched.remove(name);
            }
        }
    }

    void check(String partition, AppendRequest request) {
        if (watched.getOrDefault(partition, false)
                && lacksKey(request)
                && watched.replace(partition, true, false)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "A client is appending entries without a record key to {0}, which is compacted. Compaction never removes them, and a key in an envelope does not count",
                    partition);
        }
    }

    private static boolean lacksKey(AppendRequest request) {
        if (!request.isRecords()) {
            return request.transaction() == null;
        }
        if (request.payloads() instanceof BatchPayloads) {
            // The adapters keep a batch for a compacted topic whole only if all its records have
            // keys.
            return false;
        }
        for (ByteBuffer record : request.payloads()) {
            if (record.hasRemaining() && (record.get(record.position()) & RecordFormat.KEY) == 0) {
                return true;
            }
        }
        return false;
    }
}
