package io.walrus.protocol;

import java.util.List;

/**
 * Requests about the groups of a topic. The workers of a group share the topic's entries: each goes
 * to one of them, and comes again until one has acknowledged it.
 */
public sealed interface GroupCommand extends Command.OnGroup {

    /** The longest time for which an entry can be taken, or its return put off: 12 hours. */
    int HOLD_MILLIS_MAX = 12 * 60 * 60 * 1_000;

    /** The highest limit of deliveries. */
    int DELIVERIES_MAX = 1_000_000;

    /** The longest name of a group, in characters. */
    int NAME_LENGTH_MAX = 64;

    /** The name of the group, checked. */
    String group();

    /** Every request that names entries which a worker took. */
    sealed interface OfReceipts extends GroupCommand {
        /** What TAKE returned for them. */
        List<Receipt> receipts();
    }

    /** Every request that creates a group or changes its settings. */
    sealed interface OfSettings extends GroupCommand {
        /** Those that it asks for. */
        Set settings();
    }

    /**
     * Creates a group, or changes the settings of one that exists, which goes on where it is.
     *
     * @param segment with {@code offset} the first entry that a new group gets
     * @param maxDeliveries after so many deliveries without an acknowledgement an entry becomes a
     *     dead letter; 0: never
     * @param deadLetters the topic that gets them; it is created when it is needed
     */
    record Set(
            String topic,
            String group,
            int segment,
            long offset,
            int maxDeliveries,
            String deadLetters)
            implements OfSettings {
        public Set {
            TopicName.check(topic);
            checkName(group);
            Range.segment(segment);
            Range.offset(offset);
            Range.deliveries(maxDeliveries);
            TopicName.check(deadLetters);
            if (deadLetters.equals(topic) || deadLetters.matches("__group\\.\\d+\\..+")) {
                throw new IllegalArgumentException(
                        "the dead-letter topic must not be the source topic or a group's state topic, got "
                                + deadLetters);
            }
        }

        @Override
        public Set settings() {
            return this;
        }
    }

    /**
     * Likewise for a group that is in order for each key. A group that exists without that order is
     * refused, since it is chosen when a group is created.
     */
    record SetByKey(Set settings) implements OfSettings {
        @Override
        public String topic() {
            return settings.topic();
        }

        @Override
        public String group() {
            return settings.group();
        }
    }

    /** Removes a group with all that it knows; the topic and the dead letters stay. */
    record Delete(String topic, String group) implements GroupCommand {
        public Delete {
            TopicName.check(topic);
            checkName(group);
        }
    }

    /** Asks how a group stands, as JSON. */
    record State(String topic, String group) implements GroupCommand {
        public State {
            TopicName.check(topic);
            checkName(group);
        }
    }

    /** Lists the names of a topic's groups, as a JSON array. */
    record Names(String topic) implements Command.OnGroup {
        public Names {
            TopicName.check(topic);
        }
    }

    /**
     * Takes entries for a time: those whose time is up with another worker, those that were given
     * back, and new ones.
     *
     * @param maxBytes of payload; at least one entry comes if there is one
     * @param holdMillis after so long without an acknowledgement they come again
     * @param waitMillis how long to wait if there is none
     */
    record Take(
            String topic,
            String group,
            int maxEntries,
            int maxBytes,
            int holdMillis,
            int waitMillis)
            implements GroupCommand {
        public Take {
            TopicName.check(topic);
            checkName(group);
            Range.count(maxEntries);
            Range.bytes(maxBytes);
            Range.hold(holdMillis);
            Range.timeout(waitMillis);
        }

        /** The same, answered at once. */
        public Take withoutWaiting() {
            return new Take(topic, group, maxEntries, maxBytes, holdMillis, 0);
        }
    }

    /**
     * Says that entries are done, and never come again. That counts too if their time was up and
     * another worker has them now: the work is done.
     */
    record Acknowledge(String topic, String group, List<Receipt> receipts) implements OfReceipts {
        public Acknowledge {
            TopicName.check(topic);
            checkName(group);
            receipts = List.copyOf(receipts);
            Range.count(receipts.size());
        }
    }

    /**
     * Gives entries back, which come again after the delay. Answered with the receipts of those
     * that the worker did not have any more.
     */
    record GiveBack(String topic, String group, int delayMillis, List<Receipt> receipts)
            implements OfReceipts {

        /**
         * The reason for an entry that no handler saw: this delivery does not count towards the
         * limit.
         */
        public static final String UNHANDLED = "(unhandled)";

        public GiveBack {
            TopicName.check(topic);
            checkName(group);
            Range.delay(delayMillis);
            receipts = List.copyOf(receipts);
            Range.count(receipts.size());
        }
    }

    /** Keeps entries for so long from now on. Answered as {@link GiveBack} is. */
    record Extend(String topic, String group, int holdMillis, List<Receipt> receipts)
            implements OfReceipts {
        public Extend {
            TopicName.check(topic);
            checkName(group);
            Range.hold(holdMillis);
            receipts = List.copyOf(receipts);
            Range.count(receipts.size());
        }
    }

    /**
     * Has the group deliver its dead letters again, from their old places and as if for the first
     * time. Answered by JSON: how many came back with this request ({@code returned}). Ask again
     * until that is 0.
     */
    record Redrive(String topic, String group) implements GroupCommand {
        public Redrive {
            TopicName.check(topic);
            checkName(group);
        }
    }

    private static void checkName(String group) {
        TopicName.check(group);
        if (group.length() > NAME_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "a group name must be at most %d characters, got %d"
                            .formatted(NAME_LENGTH_MAX, group.length()));
        }
    }
}
