package io.walrus.client;

import io.walrus.client.common.AdmissionGate;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request. Use {@link #mayRetry()} to decide whether to send the request again,
 * and {@link #mayHaveHappened()} to find out whether it may have taken effect. This exception has a
 * stack trace only if a blocking method throws it.
 */
@SuppressWarnings("exports")
public class WalrusClientException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** The type of failure, from the client's point of view. */
    public enum Kind {
        /**
         * The server replied with {@code ERR}. {@link WalrusClientException#errorCode()} returns
         * the code.
         */
        REFUSED,
        /** The client could not connect to any address in time. Nothing was sent. */
        CANNOT_CONNECT,
        /** The connection was lost while the request was in flight. */
        CONNECTION_LOST,
        /** The request timed out. */
        TIMED_OUT,
        /** The client has too many pending requests or bytes. Nothing was sent. */
        OVERLOADED,
        /** The request exceeds a limit of this client. Nothing was sent. */
        INVALID,
        /** The thread was interrupted while it was waiting in {@link BlockingClient}. */
        INTERRUPTED,
        /** The client is closed. Nothing was sent. */
        CLOSED,
        /** The reply is malformed, or does not match the request. */
        MALFORMED
    }

    private final Kind kind;
    private final ErrorCode errorCode;
    private final boolean mayRetry;
    private final boolean mayHaveHappened;

    /** The verb of the caller's request, if it is known. */
    private final @Nullable Verb asked;

    WalrusClientException(
            Kind kind,
            ErrorCode errorCode,
            boolean mayRetry,
            boolean mayHaveHappened,
            String message,
            @Nullable Throwable cause) {
        this(kind, errorCode, mayRetry, mayHaveHappened, message, cause, null);
    }

    private WalrusClientException(
            Kind kind,
            ErrorCode errorCode,
            boolean mayRetry,
            boolean mayHaveHappened,
            String message,
            @Nullable Throwable cause,
            @Nullable Verb asked) {
        // A failed request says where by its message; a lost connection fails thousands of them at
        // once.
        super(message, cause, false, false);
        this.kind = kind;
        this.errorCode = errorCode;
        this.mayRetry = mayRetry;
        this.mayHaveHappened = mayHaveHappened;
        this.asked = asked;
    }

    WalrusClientException(WalrusClientException original) {
        super(original.protocolMessage(), original.getCause());
        this.kind = original.kind;
        this.errorCode = original.errorCode;
        this.mayRetry = original.mayRetry;
        this.mayHaveHappened = original.mayHaveHappened;
        this.asked = original.asked;
    }

    /** Returns a copy for a caller that accepts the effects of a second request. */
    WalrusClientException asRetriable() {
        return new WalrusClientException(
                kind, errorCode, true, mayHaveHappened, protocolMessage(), getCause(), asked);
    }

    /** Returns a copy of the same type, with the stack trace of this thread. */
    WalrusClientException withCallersStack() {
        return new WalrusClientException(this);
    }

    /**
     * Creates the exception for a request that was never sent. A retry cannot create a duplicate,
     * so {@link #mayRetry()} depends only on whether the kind of failure is transient.
     */
    public static WalrusClientException notSent(
            Kind kind, String message, @Nullable Throwable cause) {
        boolean mayRetry =
                switch (kind) {
                    case CANNOT_CONNECT, CONNECTION_LOST, OVERLOADED, TIMED_OUT -> true;
                    default -> false;
                };
        return new WalrusClientException(kind, null, mayRetry, false, message, cause);
    }

    /**
     * Creates the exception for a request that was sent but got no reply. This method is meant for
     * implementations of {@link CommandTransport}.
     */
    public static WalrusClientException sent(
            Kind kind, Command command, String message, Throwable cause) {
        Verb.Effect effect = command.verb().effect();
        return new WalrusClientException(
                kind,
                null,
                effect != Verb.Effect.ONCE,
                effect != Verb.Effect.NONE,
                nameOf(command) + ": " + message + outcome(effect),
                cause);
    }

    static WalrusClientException closed() {
        return notSent(Kind.CLOSED, AdmissionGate.WHY_CLOSED, null);
    }

    static WalrusClientException tooLarge(long bytes, WalrusClientOptions options) {
        return notSent(
                Kind.INVALID, AdmissionGate.whyTooLarge(bytes, options.getFrameBytesMax()), null);
    }

    /** An append that was sent until its time was up, and may be stored. */
    static WalrusClientException open(Command command, WalrusClientException last) {
        return new WalrusClientException(
                Kind.TIMED_OUT,
                null,
                false,
                true,
                command
                        + ": timed out without a definite reply"
                        + (last == null ? "" : " (" + last.protocolMessage() + ")")
                        + outcome(Verb.Effect.ONCE),
                last,
                command.verb());
    }

    /** An append that was not stored while a later one of its topic was. */
    static WalrusClientException overtaken(Command command) {
        return refused(
                command,
                new Reply.Err(
                        ErrorCode.NO_LEADER,
                        "the leader could not write this entry and has since written a later one;"
                                + " nothing was stored, try again"));
    }

    /** An append to several partitions, of which at least one has failed and another was stored. */
    static WalrusClientException partlyStored(WalrusClientException failure) {
        return new WalrusClientException(
                failure.kind,
                failure.errorCode,
                false,
                true,
                failure.protocolMessage()
                        + "; the records for other partitions may have been stored",
                failure,
                failure.asked);
    }

    /** The failure of a request, as that of a transaction that is certainly not committed. */
    static Throwable uncommitted(Throwable failure) {
        if (!(failure instanceof WalrusClientException known)) {
            return failure;
        }
        if (known.getCause() instanceof WalrusClientException ofOnePartition
                && known.kind == ofOnePartition.kind) {
            return uncommitted(ofOnePartition);
        }
        return new WalrusClientException(
                known.kind,
                known.errorCode,
                known.mayRetry || known.errorCode == ErrorCode.ABORTED,
                false,
                withOutcome(known, "the transaction was not committed"),
                known.getCause(),
                known.asked);
    }

    /**
     * A commit without a definite reply. Even if this attempt was refused, an earlier one may
     * count.
     */
    static WalrusClientException perhapsCommitted(Throwable failure) {
        WalrusClientException last =
                failure instanceof WalrusClientException known
                        ? known
                        : notSent(Kind.MALFORMED, failure.toString(), failure);
        return new WalrusClientException(
                last.kind,
                last.errorCode,
                false,
                true,
                withOutcome(
                        last,
                        "the transaction may have been committed, so check before you run it again"),
                failure,
                last.asked);
    }

    private static String withOutcome(WalrusClientException request, String outcome) {
        return request.protocolMessage().replace(outcome(Verb.Effect.REPEATABLE), "")
                + " ("
                + outcome
                + ")";
    }

    /** A request that goes on although its caller has stopped waiting. */
    static WalrusClientException interrupted(InterruptedException cause) {
        return new WalrusClientException(
                Kind.INTERRUPTED,
                null,
                false,
                true,
                "interrupted while waiting for the reply; it may have happened, so check before"
                        + " you send it again",
                cause);
    }

    /** A request that the server answered with {@code ERR}. */
    static WalrusClientException refused(Command command, Reply.Err err) {
        if (command.unpinned() instanceof RecordCommand.Conditional append) {
            OptionalLong end = RecordCommand.AppendIf.endIn(err);
            if (end.isPresent()) {
                return new OffsetConflictException(err, append.expectedOffset(), end.getAsLong());
            }
        }
        return refused(command.verb().effect(), err, command.verb());
    }

    static WalrusClientException refused(Verb.Effect effect, Reply.Err err) {
        return refused(effect, err, null);
    }

    private static WalrusClientException refused(
            Verb.Effect effect, Reply.Err err, @Nullable Verb asked) {
        boolean isOpen = err.code().mayHaveHappened();
        return new WalrusClientException(
                Kind.REFUSED,
                err.code(),
                err.code().mayRetry() || isOpen && effect != Verb.Effect.ONCE,
                isOpen && effect != Verb.Effect.NONE,
                err.code() + " " + err.message(),
                null,
                asked);
    }

    /** Describes the failure in terms of the client's methods. */
    @Override
    public String getMessage() {
        // Most failures are retried, so their messages are never read.
        String message = protocolMessage();
        return message == null ? null : MethodWording.of(message, asked);
    }

    /**
     * Describes the failure in terms of the protocol's verbs. For {@link Kind#REFUSED}, this starts
     * with the error code and the text of the refusal.
     */
    public String protocolMessage() {
        return super.getMessage();
    }

    /** Returns the type of failure. */
    public Kind kind() {
        return kind;
    }

    /** Returns the server's error code, which is present only for {@link Kind#REFUSED}. */
    public Optional<ErrorCode> errorCode() {
        return Optional.ofNullable(errorCode);
    }

    /** Whether a failure is one of this client, and says {@link #mayRetry()}. */
    static boolean mayRetry(Throwable failure) {
        return failure instanceof WalrusClientException known && known.mayRetry();
    }

    static boolean hasCode(@Nullable Throwable failure, ErrorCode code) {
        return failure instanceof WalrusClientException known && known.errorCode == code;
    }

    /**
     * Returns the number of partitions if a node refused the plain name of a topic with several.
     */
    static OptionalInt partitionsIn(@Nullable Throwable failure) {
        return failure == null
                ? OptionalInt.empty()
                : Partition.countInRefusal(
                        ErrorCode.BAD_REQUEST, refusalText(failure, ErrorCode.BAD_REQUEST));
    }

    /** Returns what follows the code in a refusal, or an empty string for any other failure. */
    static String refusalText(@Nullable Throwable failure, ErrorCode code) {
        return failure instanceof WalrusClientException known && known.errorCode == code
                ? known.protocolMessage().substring(known.protocolMessage().indexOf(' ') + 1)
                : "";
    }

    /** Returns whether a failure is a refused login that is still considered transient. */
    static boolean isInterruptedLogin(Throwable failure) {
        return ErrorToken.LOGIN_INTERRUPTED.isIn(refusalText(failure, ErrorCode.UNAUTHORIZED));
    }

    static boolean isUnreachable(@Nullable Throwable failure) {
        return failure instanceof WalrusClientException known
                && known.kind() == Kind.CANNOT_CONNECT;
    }

    static boolean isClosed(@Nullable Throwable failure) {
        return failure instanceof WalrusClientException known && known.kind() == Kind.CLOSED;
    }

    static boolean mayHaveHappened(Throwable failure) {
        return failure instanceof WalrusClientException known && known.mayHaveHappened();
    }

    /** Returns true if sending the same request again may succeed and cannot create a duplicate. */
    public boolean mayRetry() {
        return mayRetry;
    }

    /** Returns true if the request may have taken effect, or may still do so. */
    public boolean mayHaveHappened() {
        return mayHaveHappened;
    }

    private static String nameOf(Command command) {
        return switch (command.verb()) {
            case PUT, APPEND, APPENDTO, APPENDB, BATCHTO, APPENDR, APPENDIF, APPENDK, AUTH ->
                    command.toString();
            default ->
                    command instanceof Command.OnTopic on
                            ? command.verb() + " " + on.topic()
                            : command.verb().name();
        };
    }

    private static String outcome(Verb.Effect effect) {
        return switch (effect) {
            case NONE -> "; nothing was changed";
            case REPEATABLE -> "; it may have happened, but it is safe to send again";
            case ONCE -> "; it may have happened, so check before you send it again";
        };
    }
}
