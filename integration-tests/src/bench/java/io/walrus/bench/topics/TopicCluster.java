package io.walrus.bench.topics;

import java.io.Closeable;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Three servers that keep three replicas of each topic. Closing it kills them and deletes their
 * data. Nodes are numbered from 0.
 */
interface TopicCluster extends Closeable {
    int NODES = 3;

    /** Starts the servers, and returns once they have finished all their startup work. */
    void start() throws Exception;

    ProcessHandle process(int node);

    int leaderOf(String topic) throws Exception;

    /** Returns a time after which the other nodes have noticed that a node is dead. */
    Duration failureTimeout();

    /** Starts a killed node on its old data, and returns once it is ready for clients. */
    void restart(int node) throws Exception;

    /** Returns the number of replicas that are missing or out of date. */
    long missingReplicas(List<String> topics) throws Exception;

    /** Connects to a live node. */
    Client connect(int node) throws Exception;

    /**
     * One thread's connection. Each method sends the requests for all its topics together, and
     * leaves out of its result those that should be retried.
     */
    interface Client extends Closeable {
        Collection<String> create(List<String> topics) throws Exception;

        Collection<String> append(List<String> topics, Function<String, String> payloadOfTopic)
                throws Exception;

        /** Returns the first entry of each topic. */
        Map<String, String> readFirst(List<String> topics) throws Exception;

        /** Returns all entries of each topic. */
        Map<String, List<String>> readAll(List<String> topics) throws Exception;
    }
}
