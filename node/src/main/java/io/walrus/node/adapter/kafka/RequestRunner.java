package io.walrus.node.adapter.kafka;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.adapter.kafka.api.ClientBacklog;
import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaReply;
import io.walrus.node.adapter.kafka.api.KafkaReplyMemory;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.observe.ListenerView;
import io.walrus.node.task.Failures;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Reservation;
import java.net.InetSocketAddress;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;

/** Parses the requests of one connection, runs their handlers, and encodes the replies. */
final class RequestRunner {

    /**
     * What the connection does for a request.
     *
     * @param reply the frame to send, which may be empty
     * @param closeReason why the connection is closed afterwards, or null if it stays open
     * @param release must run once the frame has been sent or dropped
     */
    record Result(List<ByteBuffer> reply, @Nullable String closeReason, Runnable release) {
        Result(List<ByteBuffer> reply, @Nullable String closeReason) {
            this(reply, closeReason, () -> {});
        }

        static Result close(String reason) {
            return new Result(List.of(), reason);
        }

        private Result chargedTo(Reservation replies) {
            replies.add(ReplyEncoder.lengthOf(reply));
            return this;
        }
    }

    /**
     * The client of the connection.
     *
     * @param requester may be asked on any thread
     */
    record Client(
            InetSocketAddress address,
            boolean usesTls,
            Requester requester,
            ClientBacklog backlog) {}

    /** May change what a handler receives, and what it replies. */
    interface Interceptor {
        default void onRequest(KafkaRequest request) {}

        /** Runs on any thread. */
        void onReply(KafkaRequest request, ApiMessage reply);
    }

    private static final System.Logger LOG = System.getLogger(RequestRunner.class.getName());

    private final ApiTable apis;
    private final Supplier<ClusterMetadata> view;
    private final RequestLimits limits;
    private final MemoryBudget replyBudget;
    private final Authentication authentication;
    private final KafkaRights rights;
    private final Client client;
    private final Executor eventLoop;
    private final String connectionId;
    private final SecurityProtocol security;
    private final ListenerName listener;
    private final KafkaAudit audit = new KafkaAudit();
    private final Interceptor interceptor;
    private final ConnectionLog log;
    private ClientInformation library = ClientInformation.EMPTY;
    private boolean isLibrdkafkaSendingOffsets;

    RequestRunner(
            ApiTable apis,
            Supplier<ClusterMetadata> view,
            RequestLimits limits,
            MemoryBudget replyBudget,
            Authentication authentication,
            Client client,
            Executor eventLoop,
            Interceptor interceptor,
            ConnectionLog log) {
        this.interceptor = interceptor;
        this.log = log;
        this.apis = apis;
        this.view = view;
        this.limits = limits;
        this.replyBudget = replyBudget;
        this.authentication = authentication;
        this.rights = new KafkaRights(authentication.gate());
        this.client = client;
        this.eventLoop = eventLoop;
        this.connectionId = client.address().toString();
        if (authentication.isPending()) {
            this.security =
                    client.usesTls() ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
        } else {
            this.security = client.usesTls() ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT;
        }
        this.listener = ListenerName.forSecurityProtocol(security);
    }

    /**
     * Starts a request on the event loop, and reports its result once, on any thread. By then the
     * request's memory has been released, however the request ends.
     *
     * @param replies is charged for the reply before that release
     * @param holdsBack see {@link KafkaRequest#holdsBack}
     */
    void run(Frame frame, Reservation replies, Consumer<Boolean> holdsBack, Consumer<Result> done) {
        Supplier<CompletionStage<Result>> request =
                () ->
                        start(frame, frame.memory(), holdsBack)
                                .thenApply(result -> result.chargedTo(replies));
        var _ = frame.memory().closeAfter(request).thenAccept(done);
    }

    /**
     * @param parsed is charged for the frame and for the objects that it is parsed into
     */
    private CompletionStage<Result> start(
            Frame frame, Reservation parsed, Consumer<Boolean> holdsBack) {
        try {
            if (authentication.expectsRawToken()) {
                return authentication
                        .accept(frame.bytes(), eventLoop)
                        .thenApply(RequestRunner::rawResult)
                        .exceptionally(RequestRunner::failedLogin);
            }
            KafkaRequest request = parse(frame, parsed, holdsBack);
            if (request.body() instanceof SaslAuthenticateRequest sasl
                    && authentication.expectsAuthenticate()) {
                return authenticate(request, sasl.data().authBytes());
            }
            Result ofConnection = answerHere(request);
            return ofConnection != null
                    ? CompletableFuture.completedStage(ofConnection)
                    : handle(request).handle((reply, failure) -> resultOf(request, reply, failure));
        } catch (BoundedReader.ShortOfMemory shortage) {
            return startOnceItFits(frame, holdsBack);
        } catch (InvalidRequestException malformed) {
            return CompletableFuture.completedStage(
                    Result.close(String.valueOf(malformed.getMessage())));
        } catch (RuntimeException | Error thrown) {
            OutOfMemory.check(thrown);
            LOG.log(System.Logger.Level.ERROR, "a Kafka request failed unexpectedly", thrown);
            return CompletableFuture.completedStage(Result.close("a request failed: " + thrown));
        }
    }

    /**
     * Only a Produce gets here. It holds memory for requests and may need some for batches, so it
     * waits for that of replies, which it never waits for again.
     */
    private CompletionStage<Result> startOnceItFits(Frame frame, Consumer<Boolean> holdsBack) {
        int fieldsMax = limits.fieldsMax(frame.bytes().getShort(0), frame.length());
        frame.memory().resize(RequestLimits.memoryOf(frame.length(), 0));
        Reservation parsed = frame.memory().newReservation(replyBudget);
        var granted = new CompletableFuture<Boolean>();
        holdsBack.accept(true);
        parsed.addLater(
                RequestLimits.memoryOf(frame.length(), fieldsMax),
                true,
                () -> eventLoop.execute(() -> granted.complete(true)));
        return granted.thenCompose(
                done -> {
                    holdsBack.accept(false);
                    return start(frame, parsed, holdsBack);
                });
    }

    private KafkaRequest parse(Frame frame, Reservation parsed, Consumer<Boolean> holdsBack) {
        ByteBuffer bytes = frame.bytes();
        short id = bytes.getShort(0);
        short version = bytes.getShort(2);
        if (!ApiKeys.hasId(id)) {
            throw new InvalidRequestException("got the unknown API key " + id);
        }
        ApiKeys key = ApiKeys.forId(id);
        boolean isKnown = key.oldestVersion() <= version && version <= ApiTable.newestOf(key);
        if (!isKnown && key != ApiKeys.API_VERSIONS) {
            throw new InvalidRequestException(unsupported(key, version));
        }
        var reader =
                new BoundedReader(
                        bytes,
                        limits.fieldsMax(id, frame.length()),
                        fields -> {
                            long missing =
                                    RequestLimits.memoryOf(frame.length(), fields) - parsed.bytes();
                            return missing <= 0 || parsed.tryAdd(missing);
                        });
        try {
            short headerVersion = key.requestHeaderVersion(version);
            var header = new RequestHeaderData(reader, headerVersion);
            if (header.clientId() == null) {
                header.setClientId("");
            }
            if (!isKnown) {
                // Every client can read a refusal in this version.
                header.setRequestApiVersion((short) 0);
            }
            AbstractRequest body =
                    isKnown
                            ? AbstractRequest.parseRequest(key, version, reader).request
                            : new ApiVersionsRequest(
                                    new ApiVersionsRequestData(), (short) 0, version);
            parsed.resize(RequestLimits.memoryOf(frame.length(), reader.fields()));
            return new KafkaRequest(
                    contextOf(new RequestHeader(header, headerVersion)),
                    body,
                    rights,
                    eventLoop,
                    client.requester(),
                    client.backlog(),
                    frame.memory(),
                    new KafkaReplyMemory(frame.memory(), replyBudget),
                    holdsBack);
        } catch (BoundedReader.ShortOfMemory shortage) {
            throw shortage;
        } catch (RuntimeException malformed) {
            throw new InvalidRequestException(
                    "cannot parse version %d of a %s request: %s"
                            .formatted(
                                    version,
                                    key.name,
                                    malformed instanceof BufferUnderflowException
                                            ? "it ends too early"
                                            : malformed.getMessage()),
                    malformed);
        }
    }

    private RequestContext contextOf(RequestHeader header) {
        return new RequestContext(
                header,
                connectionId,
                client.address().getAddress(),
                Optional.of(client.address().getPort()),
                authentication.principal(),
                listener,
                security,
                library,
                false);
    }

    private CompletionStage<Result> authenticate(KafkaRequest request, byte[] message) {
        return authentication
                .accept(ByteBuffer.wrap(message), eventLoop)
                .thenApply(answer -> saslResult(request, answer))
                .exceptionally(RequestRunner::failedLogin);
    }

    private Result saslResult(KafkaRequest request, Authentication.Answer answer) {
        return answer.isTemporary()
                ? new Result(List.of(), answer.refusal())
                : send(request, authentication.replyOf(answer), answer.refusal());
    }

    /** Without a header there is no error code, so a failure only closes the connection. */
    private static Result rawResult(Authentication.Answer answer) {
        return new Result(
                answer.refusal() == null ? List.of(answer.rawFrame()) : List.of(),
                answer.refusal());
    }

    private static Result failedLogin(Throwable failure) {
        OutOfMemory.check(failure);
        LOG.log(System.Logger.Level.ERROR, "a Kafka login failed unexpectedly", failure);
        return Result.close("its login could not be checked");
    }

    /** Answers what concerns the connection itself; returns null for a handler's request. */
    private @Nullable Result answerHere(KafkaRequest request) {
        if (request.body() instanceof ApiVersionsRequest versions) {
            library =
                    new ClientInformation(
                            versions.data().clientSoftwareName(),
                            versions.data().clientSoftwareVersion());
            return send(request, apis.answer(versions), null);
        }
        if (request.body() instanceof SaslHandshakeRequest handshake) {
            var reply = authentication.handshake(handshake.data().mechanism(), request.version());
            return send(
                    request,
                    reply,
                    reply.errorCode() == Errors.NONE.code() ? null : authentication.badHandshake());
        }
        if (request.body() instanceof SaslAuthenticateRequest) {
            var reply =
                    new SaslAuthenticateResponseData()
                            .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                            .setErrorMessage("expected SaslHandshake before SaslAuthenticate");
            authentication.gate().login().refuseMalformed(reply.errorMessage());
            return send(request, reply, reply.errorMessage());
        }
        Optional<String> refusal = authentication.refusal().or(authentication.gate()::outage);
        if (refusal.isPresent()) {
            audit.record(request, null, Errors.SASL_AUTHENTICATION_FAILED.exception());
        }
        return refusal.map(Result::close).orElse(null);
    }

    /**
     * Whether the client is librdkafka, and has added a group to a transaction that it has not
     * ended.
     */
    boolean isLibrdkafkaSendingOffsets() {
        return isLibrdkafkaSendingOffsets;
    }

    private CompletionStage<KafkaReply> handle(KafkaRequest request) {
        ApiKeys key = request.body().apiKey();
        if (key == ApiKeys.ADD_OFFSETS_TO_TXN) {
            isLibrdkafkaSendingOffsets = ClientLibrary.of(request) == ClientLibrary.LIBRDKAFKA;
        } else if (key == ApiKeys.END_TXN || key == ApiKeys.INIT_PRODUCER_ID) {
            isLibrdkafkaSendingOffsets = false;
        }
        interceptor.onRequest(request);
        Optional<KafkaApi> api = apis.find(key, request.version());
        if (api.isEmpty()) {
            return CompletableFuture.failedStage(
                    new UnsupportedVersionException(unsupported(key, request.version())));
        }
        try {
            return request.replyMemory().run(api.get(), request);
        } catch (RuntimeException | LinkageError thrown) {
            return CompletableFuture.failedStage(thrown);
        }
    }

    private Result resultOf(
            KafkaRequest request, @Nullable KafkaReply reply, @Nullable Throwable failure) {
        try {
            audit.record(request, reply, failure);
            // The reply may be a denial, which is fatal to a client that only needs to reconnect.
            if (authentication.hasExpired()) {
                discard(reply);
                return Result.close(Authentication.EXPIRED);
            }
            if (failure != null) {
                return errorOf(request, failure);
            }
            if (reply instanceof KafkaReply.Message message) {
                interceptor.onReply(request, message.message());
                log.onReply(request, message.message());
                return new Result(encode(request, message.message()), null, message.release());
            }
            return new Result(
                    List.of(), reply instanceof KafkaReply.Close close ? close.reason() : null);
        } catch (RuntimeException | Error thrown) {
            discard(reply);
            report(request, thrown);
            return Result.close("cannot encode the reply to " + request.body().apiKey().name);
        }
    }

    private static void discard(@Nullable KafkaReply reply) {
        if (reply instanceof KafkaReply.Message unsent) {
            unsent.release().run();
        }
    }

    /** A Produce with {@code acks=0} has no error reply, so its client learns by the close. */
    private Result errorOf(KafkaRequest request, Throwable failure) {
        Throwable cause = Failures.causeOf(failure);
        if (!(cause instanceof ApiException)) {
            report(request, cause);
        }
        try {
            AbstractResponse error = request.body().getErrorResponse(cause);
            if (error != null) {
                return send(request, error.data(), null);
            }
        } catch (RuntimeException unanswerable) {
            // Kafka builds error replies from the request's fields, and trusts them to be valid.
            cause.addSuppressed(unanswerable);
        }
        return Result.close(request.body().apiKey().name + " failed: " + cause.getMessage());
    }

    private Result send(KafkaRequest request, ApiMessage reply, @Nullable String closeReason) {
        return new Result(encode(request, reply), closeReason);
    }

    private List<ByteBuffer> encode(KafkaRequest request, ApiMessage reply) {
        if (!request.listener().isEmpty()) {
            ErrorMessages.rewrite(
                    reply, new ListenerView(view.get(), request.listener())::translate);
        }
        return ReplyEncoder.encode(request.context(), reply);
    }

    private static void report(KafkaRequest request, Throwable thrown) {
        OutOfMemory.check(thrown);
        LOG.log(
                System.Logger.Level.ERROR,
                "a Kafka " + request.body().apiKey().name + " request failed unexpectedly",
                thrown);
    }

    private static String unsupported(ApiKeys key, short version) {
        return "Walrus does not support version %d of Kafka's %s request"
                .formatted(version, key.name);
    }
}
