package io.walrus.report;

import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Transactions from all coordinators, oldest first, which is the reply to {@code TXLIST} and {@code
 * TXSHOW}. Each list has a maximum length, and a count that includes what was left out.
 *
 * @param problems the reasons why the report is incomplete, such as a coordinator that is down
 */
public record TransactionList(
        int total, List<Transaction> transactions, List<String> problems, int problemCount) {

    /**
     * An unfinished transaction, or the latest transaction of an id that has none.
     *
     * @param number 0 unless the transaction is unfinished, and the next three are then empty
     * @param coordinator the id of the node that coordinates it
     * @param readers the readers that it holds back, which {@code TXLIST} does not look for
     */
    public record Transaction(
            String id,
            String state,
            @OmitEmpty long number,
            OptionalLong startMillis,
            OptionalLong ageMillis,
            Optional<Integer> coordinator,
            long producer,
            int epoch,
            int timeoutMillis,
            int participantCount,
            List<Change> participants,
            Optional<Integer> readerCount,
            Optional<List<Reader>> readers) {}

    /**
     * Something that a transaction changes.
     *
     * @param kind {@code records}, {@code cursor}, {@code group}, {@code kafka_offsets} or {@code
     *     deleted}
     * @param name of the cursor or group
     */
    public record Change(String kind, @OmitEmpty String topic, @OmitEmpty String name) {}

    /**
     * A cursor or group that cannot pass the topic offset {@code stopsAt} until a transaction ends.
     */
    public record Reader(
            String kind, String name, String topic, long offset, long stopsAt, long lag) {}
}
