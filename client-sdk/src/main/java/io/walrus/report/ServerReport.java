package io.walrus.report;

import java.util.List;
import java.util.Optional;

/**
 * A node's reply to HELLO.
 *
 * @param store the id of its data directory, which it reports only to other nodes
 * @param frameBytesMax the size of the longest request that it accepts
 * @param frameMarginBytes how much longer a request may be if it asks for the margin
 * @param recordBytesMax the size of the largest record from Kafka; 0 without a Kafka port
 * @param records whether the cluster has enabled records
 * @param auth whether this listener requires a login
 * @param logins the login methods that this listener accepts; empty for an older node
 */
public record ServerReport(
        String server,
        String version,
        int node,
        Optional<String> store,
        int frameBytesMax,
        int frameMarginBytes,
        int recordBytesMax,
        boolean records,
        boolean auth,
        List<String> verbs,
        List<String> prefixes,
        List<String> logins) {}
