package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.internal.Checks;
import io.walrus.protocol.internal.Fields;

/**
 * Encodes commands as frames. Several frames can be appended to one buffer. This class is stateless
 * and may be called from any thread.
 */
public final class CommandWriter {

    /**
     * The maximum body size of a command that has no payloads, no token and no name of more than
     * 128 characters, in bytes.
     */
    public static final int SMALL_BODY_BYTES_MAX = 512;

    /** The verb, six spaces, an int, two longs and the count of a batch. */
    private static final int NUMBERED_HEAD_BYTES_MAX = 7 + 6 + 10 + 19 + 19 + 6;

    /** One more letter, space and long. */
    private static final int CONDITIONAL_HEAD_BYTES_MAX = NUMBERED_HEAD_BYTES_MAX + 1 + 1 + 19;

    /** Two more spaces, a number of partitions and a long. */
    private static final int KEY_CONDITION_HEAD_BYTES_MAX = NUMBERED_HEAD_BYTES_MAX + 2 + 5 + 19;

    /** The word, two longs and three spaces. */
    private static final int PREFIX_BYTES_MAX = 3 + 19 + 19 + 3;

    private static final int UTF8_BYTES_PER_CHAR_MAX = 3;

    private CommandWriter() {}

    /** Appends the command's frame to {@code out}. Payloads are copied. */
    public static void append(Buffer out, Command command) {
        int at = out.length();
        out.appendIntLE(0);
        if (command instanceof PinnedCommand pinned) {
            out.appendString(
                    PinnedCommand.PREFIX + " " + pinned.topicId() + " " + pinned.groupId() + " ");
        }
        Fields fields = Fields.of(command);
        if (!fields.isEmpty()) {
            out.appendString(fields.prefix());
        }
        out.appendBytes(command.verb().ascii());
        if (command instanceof Command.OnTopic onTopic) {
            out.appendByte((byte) ' ').appendString(onTopic.topic());
        }
        command.verb().write(command.unpinned(), out);
        out.setIntLE(at, out.length() - at - FrameParser.LENGTH_BYTES);
    }

    /**
     * Appends the command's frame like {@link #append(Buffer, Command)}, but requests the
     * {@linkplain FrameParser#MARGIN_BYTES margin} if the body exceeds the server's limit and the
     * command may use it.
     */
    public static void append(Buffer out, Command command, int frameBytesMax) {
        int at = out.length();
        append(out, command);
        int length = out.getIntLE(at);
        if (length > frameBytesMax && marginBytes(command) > 0) {
            out.setUnsignedIntLE(at, length | FrameParser.MARGIN_FLAG);
        }
    }

    /**
     * Returns the number of bytes by which the command may exceed the frame limit. Only the
     * commands that import, forward or replicate stored entries have a margin.
     */
    public static int marginBytes(Command command) {
        return Checks.of(command.verb()).margin() == Checks.Margin.ALLOWED
                ? FrameParser.MARGIN_BYTES
                : 0;
    }

    /**
     * Returns the longest body that a client may send. The commands of a restore and an import may
     * carry the {@linkplain FrameParser#RECORD_BYTES_MAX largest record}, and their senders check
     * first that the server takes it.
     */
    public static int bodyBytesLimit(Command command, int frameBytesMax) {
        return Math.max(frameBytesMax, isCopy(command) ? FrameParser.RECORD_BYTES_MAX : 0)
                + marginBytes(command);
    }

    /** Whether a command has the form in which a restore or an import sends entries. */
    static boolean isCopy(Command command) {
        Command inner = command.unpinned();
        return inner instanceof BackupCommand.Load
                || inner instanceof BackupCommand.LoadCompacted
                || inner instanceof BackupCommand.LoadPacked
                || inner instanceof Command.AppendNumbered
                || (inner instanceof RecordCommand.Append append
                        && append.segment() > 0
                        && append.producer() != 0);
    }

    /**
     * Returns an upper bound for the size of the command's body, in bytes. A client compares it
     * with the frame limit before it sends the command.
     */
    public static long bodyBytesMax(Command command) {
        Fields fields = Fields.of(command);
        if (!fields.isEmpty()) {
            return fields.prefixLength() + bodyBytesMax(Fields.NONE.on(command));
        }
        if (command instanceof Command.Put || command instanceof Command.Append) {
            String topic = ((Command.OnTopic) command).topic();
            return command.verb().ascii().length + 2L + topic.length() + command.entryBytes();
        }
        long lengths = command instanceof Command.AppendTo ? 0 : command.entries().size();
        return headBytesMax(command) + lengths * EntriesFormat.LENGTH_BYTES + command.entryBytes();
    }

    /** All but the entries. */
    private static long headBytesMax(Command command) {
        int prefix = command instanceof PinnedCommand ? PREFIX_BYTES_MAX : 0;
        if (command.unpinned() instanceof Command.AppendNumbered numbered) {
            return prefix + NUMBERED_HEAD_BYTES_MAX + (long) numbered.topic().length();
        }
        if (command.unpinned() instanceof RecordCommand.Append records) {
            return prefix + NUMBERED_HEAD_BYTES_MAX + (long) records.topic().length();
        }
        if (command.unpinned() instanceof RecordCommand.AppendIf records) {
            return prefix + CONDITIONAL_HEAD_BYTES_MAX + (long) records.topic().length();
        }
        if (command.unpinned() instanceof RecordCommand.AppendIfUnchanged records) {
            return prefix + KEY_CONDITION_HEAD_BYTES_MAX + (long) records.topic().length();
        }
        if (command instanceof BackupCommand.LoadCompacted compacted) {
            return headBytesMax(compacted.load()) + (" " + compacted.generation()).length();
        }
        if (command instanceof BackupCommand.LoadPacked packed) {
            return headBytesMax(packed.load()) + (" 0 " + packed.generation()).length();
        }
        if (command instanceof BackupCommand.Load load) {
            return SMALL_BODY_BYTES_MAX + excessLength(load.partition());
        }
        if (command instanceof Command.ListPolicy
                || command instanceof Command.SetPolicy
                || command instanceof Command.CheckPolicy) {
            Buffer frame = Buffer.buffer();
            append(frame, command);
            return frame.length();
        }
        if (command instanceof Command.Auth auth) {
            return SMALL_BODY_BYTES_MAX + UTF8_BYTES_PER_CHAR_MAX * (long) auth.token().length();
        }
        if (command.unpinned() instanceof GroupCommand.OfReceipts some) {
            return smallBytesMax(command)
                    + some.receipts().stream().mapToLong(Receipt::bytesMax).sum();
        }
        return smallBytesMax(command);
    }

    private static long smallBytesMax(Command command) {
        long bytes = SMALL_BODY_BYTES_MAX;
        // URL encoding takes up to three characters for each byte.
        bytes += 3L * UTF8_BYTES_PER_CHAR_MAX * command.transactionalId().orElse("").length();
        if (command instanceof Command.OnTopic onTopic) {
            bytes += excessLength(onTopic.topic());
        }
        if (command.unpinned() instanceof GroupCommand.OfSettings group) {
            bytes += excessLength(group.settings().deadLetters());
        }
        return bytes;
    }

    private static int excessLength(String topic) {
        return Math.max(0, topic.length() - TopicName.LENGTH_MAX);
    }
}
