package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.walrus.metadata.TopicKind;
import io.walrus.node.adapter.verb.ClientRequests;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.observe.report.NodeReports;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.routing.ReplyMemory;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.DeadLetterRights;
import io.walrus.node.security.access.Login;
import io.walrus.node.security.access.Origin;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Stages;
import io.walrus.node.task.WriteCork;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Refusal;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Passes the requests of a batch to the data plane and brings the replies back to the session's
 * event loop.
 *
 * <p>Used on the event loop; replies may come on any thread.
 */
final class RequestDispatcher {

    /** Takes the reply to the request at an index of its batch, on the session's event loop. */
    @FunctionalInterface
    interface Settle {
        void settle(int index, Reply reply);
    }

    /** A session's {@link Requester#awaitStore}, which is called on any thread. */
    @FunctionalInterface
    interface StoreWait {
        CompletionStage<Boolean> await(
                RequestBatch batch, Command command, CompletionStage<Void> download);
    }

    /** The session, as one of its requests sees it. */
    private final class Sender implements Requester {
        private final RequestBatch batch;
        private final Command command;

        Sender(RequestBatch batch, Command command) {
            this.batch = batch;
            this.command = command;
        }

        @Override
        public boolean isConnected() {
            return !isLeft && batch.allows(command);
        }

        @Override
        public String chargedUser() {
            return gate.chargedUser();
        }

        @Override
        public CompletionStage<Boolean> awaitStore(CompletionStage<Void> download) {
            return storeWait.await(batch, command, download);
        }
    }

    private final Context context;
    private final ProtocolVerticle.Services services;
    private final DataPlane plane;
    private final NativeVerbs verbs;
    private final NodeReports reports;
    private final Origin origin;
    private final MemoryOwner memory = new MemoryOwner();
    private final Reservation replies;
    private final boolean ownsBuffers;
    private final AppendIntake appends;
    private final AuthRequests logins;
    private Runnable whenPeer = () -> {};
    private Executor reads = Runnable::run;
    private StoreWait storeWait =
            (batch, command, download) -> Requester.IMPATIENT.awaitStore(download);

    /** The connection introduced itself as another node's; touched on the event loop only. */
    private boolean isPeer;

    private AccessGate gate;

    /**
     * The event loop's thread while it starts a batch; null otherwise. Each thread compares it with
     * itself only, so a stale value does no harm.
     */
    private Thread starting;

    /** The connection is closed. Read by the threads that work on its requests. */
    private volatile boolean isLeft;

    /**
     * @param ownsBuffers whether payloads are slices of socket reads, which it may overwrite
     */
    RequestDispatcher(
            Context context,
            ProtocolVerticle.Services services,
            AccessGate gate,
            boolean ownsBuffers) {
        this.ownsBuffers = ownsBuffers;
        this.logins = new AuthRequests(context, gate.login());
        this.appends = new AppendIntake(context, services, ownsBuffers);
        this.replies = memory.newReservation(services.memory().budget(NodeMemory.Use.REPLIES));
        this.context = context;
        this.services = services;
        this.gate = gate;
        this.plane = services.plane();
        this.verbs = services.verbs();
        this.origin = gate.login().origin();
        this.reports = services.reports().on(origin.listener());
    }

    /**
     * Calls back, on the event loop, when the connection has introduced itself as another node's.
     */
    void whenPeer(Runnable callback) {
        whenPeer = callback;
    }

    /** Sets what starts the read-only requests, some of which take long on the event loop. */
    void startReadsWith(Executor executor) {
        reads = executor;
    }

    /** Sets how requests wait for the object store. Call it before the first one starts. */
    void awaitStoreWith(StoreWait wait) {
        storeWait = wait;
    }

    /** Whether the connection has a valid token, or needs none. */
    boolean isIntroduced() {
        return gate.isIntroduced();
    }

    /** The size of the largest record that HELLO offers to import or restore. */
    int recordBytesMax() {
        return reports.server().recordBytesMax();
    }

    /** Owns the memory of the connection. The session closes it when the connection ends. */
    MemoryOwner memory() {
        return memory;
    }

    /** Each reply is added here when it is produced; the session removes it when it is sent. */
    Reservation replies() {
        return replies;
    }

    /** The connection is closed: requests in flight take no entries for it any more. */
    void leave() {
        isLeft = true;
        logins.close();
    }

    AuthRequests logins() {
        return logins;
    }

    /**
     * Starts the requests of a batch; those that the connection has no right to are refused here.
     *
     * @param session told the replies; those that are there at once before this returns
     * @param afterwards run after each later reply
     */
    void start(RequestBatch batch, Settle session, Runnable afterwards) {
        Settle settle =
                origin.listener().isEmpty()
                        ? session
                        : (index, reply) -> session.settle(index, translated(reply));
        Settle audited = VerbAudit.recording(gate, batch, settle);
        starting = Thread.currentThread();
        try {
            if (!isPeer && batch.group != Verb.Group.APPEND) {
                batch.checkWith(new DeliveryRights(gate, verbs));
            }
            if (isAllowed(batch)) {
                begin(batch, batch.requests, audited, afterwards);
            } else {
                startAllowed(batch, audited, afterwards);
            }
        } catch (RuntimeException | Error thrown) {
            // The batch will never be settled.
            batch.release();
            throw thrown;
        } finally {
            starting = null;
        }
    }

    private Reply translated(Reply reply) {
        return reply instanceof Reply.Err err
                ? new Reply.Err(err.code(), reports.translate(err.message()))
                : reply;
    }

    private boolean isAllowed(RequestBatch batch) {
        String allowedTopic = null;
        for (int i = 0; i < batch.size(); i++) {
            Request request = batch.requests.get(i);
            if (request instanceof Command.Put put) {
                if (put.topic().equals(allowedTopic)) {
                    continue;
                }
                allowedTopic = put.topic();
            }
            if (refusal(request).isPresent()) {
                return false;
            }
        }
        return true;
    }

    private void startAllowed(RequestBatch batch, Settle settle, Runnable afterwards) {
        var allowed = new ArrayList<Request>(batch.size());
        var indexes = new ArrayList<Integer>();
        for (int i = 0; i < batch.size(); i++) {
            Optional<Reply> refusal = refusal(batch.requests.get(i));
            if (refusal.isPresent()) {
                settle.settle(i, refusal.get());
            } else {
                allowed.add(batch.requests.get(i));
                indexes.add(i);
            }
        }
        begin(batch, allowed, (at, reply) -> settle.settle(indexes.get(at), reply), afterwards);
    }

    private Optional<Reply> refusal(Request request) {
        if (!(request instanceof Command command)) {
            return Optional.empty();
        }
        if (!isPeer && command instanceof Command.OnTopic on && isReserved(on)) {
            return Optional.of(
                    new Reply.Err(ErrorCode.BAD_TOPIC, TopicKind.of(on.topic()).whyReserved()));
        }
        Optional<String> ofNodes = isPeer ? Optional.empty() : partOfNodes(command);
        return ofNodes.isPresent()
                ? Optional.of(
                        new Reply.Err(
                                ErrorCode.FORBIDDEN,
                                "only nodes of the cluster may send " + ofNodes.get()))
                : gate.refusal(command).or(() -> deadLetterRefusal(command));
    }

    /** Returns the verb or the field of a request that clients may not send, if it has one. */
    private static Optional<String> partOfNodes(Command command) {
        return command.verb().access() == Verb.Access.NODES
                ? Optional.of(command.verb().name())
                : Fields.of(command).firstOfNodes().map(name -> "the field " + name);
    }

    private Optional<Reply> deadLetterRefusal(Command command) {
        if (!(command.unpinned() instanceof GroupCommand.OfSettings set)) {
            return Optional.empty();
        }
        return DeadLetterRights.refusal(
                        gate,
                        services.metadata().view(),
                        set.topic(),
                        set.group(),
                        set.settings().deadLetters())
                .map(why -> new Reply.Err(ErrorCode.FORBIDDEN, why));
    }

    /** Reading does no harm, and helps to find out what happened. PAUSE stores nothing. */
    private boolean isReserved(Command.OnTopic command) {
        TopicKind kind = TopicKind.of(command.topic());
        // This state is an exception, because anonymous transactional ids are secrets.
        if (kind == TopicKind.TRANSACTIONS
                && command.verb().access() == Verb.Access.READ
                && !gate.mayAdministerAll()) {
            return true;
        }
        return kind.isInternal()
                && command.verb().effect() != Verb.Effect.NONE
                && command.verb() != Verb.PAUSE
                && command.verb() != Verb.PAUSEX
                && !(command.verb() == Verb.DELETE && kind.mayBeDeletedByClients());
    }

    private void begin(
            RequestBatch batch, List<Request> requests, Settle settle, Runnable afterwards) {
        if (batch.group == Verb.Group.APPEND) {
            Consumer<Runnable> onLoop = work -> hop(work, afterwards);
            if (isPeer) {
                new AppendBatcher(plane, true, ownsBuffers, settle, onLoop).start(requests);
            } else {
                appends.start(requests, settle, onLoop);
            }
            return;
        }
        Function<Command, Requester> requesters = command -> new Sender(batch, command);
        if (batch.group == Verb.Group.SHARED_CURSOR && !isPeer) {
            verbs.answerInOrder(
                    onTopics(requests),
                    requesters,
                    (reply, index) -> deliver(index, reply, settle, afterwards));
            return;
        }
        if (batch.group == Verb.Group.WORK && requests.size() > 1) {
            WriteCork.around(() -> askAll(requests, Runnable::run, requesters, settle, afterwards));
        } else {
            Executor starter = batch.group == Verb.Group.READ_ONLY ? reads : Runnable::run;
            askAll(requests, starter, requesters, settle, afterwards);
        }
    }

    private void askAll(
            List<Request> requests,
            Executor starter,
            Function<Command, Requester> requesters,
            Settle settle,
            Runnable afterwards) {
        for (int i = 0; i < requests.size(); i++) {
            int index = i;
            Consumer<Reply> answer = reply -> deliver(index, reply, settle, afterwards);
            starter.execute(() -> ask(requests.get(index), requesters, answer));
        }
    }

    private static List<Command.OnTopic> onTopics(List<Request> requests) {
        var commands = new ArrayList<Command.OnTopic>(requests.size());
        requests.forEach(request -> commands.add((Command.OnTopic) request));
        return commands;
    }

    private void deliver(int index, Reply reply, Settle settle, Runnable afterwards) {
        long bytes = ReplyMemory.bytesOf(reply);
        if (bytes > 0) {
            replies.add(bytes);
        }
        hop(() -> settle.settle(index, reply), afterwards);
    }

    private void hop(Runnable settle, Runnable afterwards) {
        if (starting == Thread.currentThread()) {
            settle.run();
            return;
        }
        context.runOnContext(
                ignored -> {
                    settle.run();
                    afterwards.run();
                });
    }

    private void ask(
            Request request, Function<Command, Requester> requesters, Consumer<Reply> answer) {
        if (request instanceof Refusal refusal) {
            logins.onMalformed(refusal);
            answer.accept(refusal.toReply());
            return;
        }
        var sent = (Command) request;
        if (LimitedPartitions.appliesTo(gate, sent)) {
            replyWith(LimitedPartitions.answer(gate, sent, plane), answer);
            return;
        }
        Command command = sent.unpinned();
        switch (command.verb()) {
            case STATE -> state(((Command.State) command).topic(), answer);
            case METRICS -> report(isPeer ? reports::metricsForPeer : reports::metrics, answer);
            case HEALTH ->
                    reports.health(isPeer, gate.visible(), gate.isConfined())
                            .whenComplete(
                                    (json, failure) ->
                                            answer.accept(
                                                    failure == null
                                                            ? new Reply.Json(json)
                                                            : cannotReport(failure)));
            case TOPICS -> {
                Predicate<String> visible = gate.visible();
                report(() -> reports.topics(visible), answer);
            }
            case TXLIST, TXSHOW ->
                    Stages.onComplete(
                            TransactionListing.answer(
                                    command, services.queries(), gate, context, reports::translate),
                            answer::accept,
                            failure -> answer.accept(cannotReport(failure)));
            case POLICY, POLSET, POLCHECK ->
                    replyWith(PolicyHandlers.answer(command, services, gate, context), answer);
            case HELLO -> answer.accept(withThrottled(hello()));
            case DRAIN -> replyWith(services.membership().drain(), answer);
            case UNDRAIN -> replyWith(services.membership().undrain(), answer);
            case LEAVE ->
                    replyWith(
                            services.membership().leave(((Command.Leave) command).force()), answer);
            case REMOVE -> {
                Command.Remove remove = (Command.Remove) command;
                replyWith(services.membership().remove(remove.node(), remove.force()), answer);
            }
            case UPGRADE ->
                    replyWith(
                            services.membership().upgrade(((Command.Upgrade) command).level()),
                            answer);

            case BULK -> BulkRequests.answer((Command.Bulk) command, this::route, answer);

            case AUTH -> replyWith(introduce(((Command.Auth) command).token()), answer);
            default -> verbs.answer(sent, isPeer, requesters.apply(sent), answer);
        }
    }

    private Reply.Json hello() {
        Login login = logins.login();
        boolean isRequired = !login.accepts(LoginMethod.ANONYMOUS);
        return new Reply.Json(reports.hello(isRequired, login.methods(), isPeer));
    }

    private void report(Supplier<String> json, Consumer<Reply> answer) {
        if (reports.takeLong()) {
            context.<Reply>executeBlocking(() -> new Reply.Json(json.get()))
                    .onComplete(answer::accept, failure -> answer.accept(cannotReport(failure)));
        } else {
            answer.accept(new Reply.Json(json.get()));
        }
    }

    private static Reply cannotReport(Throwable failure) {
        OutOfMemory.check(failure);
        return new Reply.Err(ErrorCode.INTERNAL, "cannot build the report: " + failure);
    }

    private void route(Command command, Consumer<Reply> answer) {
        verbs.answer(command, isPeer, () -> !isLeft, answer);
    }

    private void state(String topic, Consumer<Reply> answer) {
        CompletionStage<Reply> state =
                plane.partitionCount(ClientRequests.storedName(topic))
                        .thenApply(
                                known ->
                                        reports.state(topic)
                                                .<Reply>map(Reply.Json::new)
                                                .orElseGet(() -> Reply.Err.unknownTopic(topic)));
        replyWith(state, answer);
    }

    private static void replyWith(CompletionStage<Reply> reply, Consumer<Reply> answer) {
        Stages.onSuccess(reply.exceptionally(Refusals::of), answer);
    }

    private CompletionStage<Reply> introduce(String token) {
        if (origin.listener().isEmpty() && services.isPeerToken(token)) {
            isPeer = true;
            gate = AccessGate.trusted();
            replies.chargeTo(services.memory().budget(NodeMemory.Use.PEERS));
            whenPeer.run();
            logins.close();
            return CompletableFuture.completedStage(Reply.ok());
        }
        return logins.answer(token);
    }

    SessionThrottle newThrottle(Runnable onTurn) {
        return new SessionThrottle(services.quotas(), verbs, gate.login()::identity, onTurn);
    }

    /** Lets a client distinguish a pause on its other connections from a node that hangs. */
    private Reply withThrottled(Reply.Json hello) {
        return !isPeer && services.quotas().isThrottled(gate.login().identity())
                ? new Reply.Json(
                        JsonText.encode(JsonText.parseObject(hello.text()).put("throttled", true)))
                : hello;
    }

    int bytesAskedBy(Request request) {
        return verbs.bytesAskedBy(request);
    }
}
