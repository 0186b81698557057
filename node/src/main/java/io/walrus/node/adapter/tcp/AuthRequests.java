package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.WebTokens;
import io.walrus.node.security.access.Login;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Refusal;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Answers the AUTH requests of a client's connection, and reports when its login has expired.
 *
 * <p>A renewal starts as soon as it arrives, because a long poll before it may outlast the old
 * token. That cannot change the user, and the reply keeps its place. Event loop only.
 */
final class AuthRequests {
    /** Further renewals wait for their turn. */
    private static final int EARLY_MAX = 64;

    /** A withdrawn key or a change of the clock ends a login before its time. */
    private static final long CHECK_MILLIS_MAX = 5_000;

    /** Any text can be a token, so these are the parser's only refusals of an AUTH. */
    private static final List<Request> WITHOUT_TOKEN =
            Stream.of("AUTH", "AUTH ")
                    .map(text -> new CommandParser().parse(Buffer.buffer(text), 0, text.length()))
                    .toList();

    private record Renewal(String token, CompletionStage<Login.Outcome> outcome) {}

    private final Context context;
    private final Login login;
    private final Deque<Renewal> early = new ArrayDeque<>(0);
    private Runnable whenExpired = () -> {};
    private Supplier<Optional<String>> charge = Optional::empty;
    private Consumer<String> refuseAndClose = why -> {};
    private long timerId = -1;
    private boolean isClosed;

    AuthRequests(Context context, Login login) {
        this.context = context;
        this.login = login;
    }

    Login login() {
        return login;
    }

    void whenExpired(Runnable callback) {
        whenExpired = callback;
    }

    /** Sets the check of a user's share of the connections, and how a refused connection ends. */
    void chargeWith(Supplier<Optional<String>> check, Consumer<String> ifRefused) {
        charge = check;
        refuseAndClose = ifRefused;
    }

    /** Starts a batch that has just arrived, if it is a renewal. An AUTH is alone in its batch. */
    void onReceived(RequestBatch batch) {
        if (batch.requests.get(0) instanceof Command command
                && command.unpinned() instanceof Command.Auth auth
                && early.size() < EARLY_MAX
                && login.leftMillis() > 0
                && WebTokens.looksLikeOne(auth.token())) {
            String token = auth.token();
            early.add(
                    new Renewal(
                            token,
                            early.isEmpty()
                                    ? login.authenticateBearer(token)
                                    : early.getLast()
                                            .outcome()
                                            .thenCompose(
                                                    before -> login.authenticateBearer(token))));
        }
    }

    /** Records an AUTH that could not be parsed. */
    void onMalformed(Refusal refusal) {
        if (WITHOUT_TOKEN.contains(refusal)) {
            login.refuseMalformed("expected " + Verb.AUTH.usage());
        }
    }

    /** Returns the reply to an AUTH whose turn has come. It may complete on any thread. */
    CompletionStage<Reply> answer(String token) {
        boolean hasStarted = !early.isEmpty() && early.element().token().equals(token);
        return (hasStarted ? early.remove().outcome() : login.authenticate(token))
                .thenCompose(this::replyWithinShare);
    }

    /** The connection is closed first, so that the requests behind the AUTH never start. */
    private CompletionStage<Reply> replyWithinShare(Login.Outcome outcome) {
        Optional<String> refusal = outcome.isAccepted() ? charge.get() : Optional.empty();
        if (refusal.isEmpty()) {
            return CompletableFuture.completedStage(replyTo(outcome));
        }
        var reply = new CompletableFuture<Reply>();
        context.runOnContext(
                turn -> {
                    refuseAndClose.accept(refusal.get());
                    reply.complete(new Reply.Err(ErrorCode.BUSY, refusal.get()));
                });
        return reply;
    }

    private Reply replyTo(Login.Outcome outcome) {
        if (outcome.refusal() != null) {
            return new Reply.Err(
                    outcome.isTemporary() ? ErrorCode.BUSY : ErrorCode.UNAUTHORIZED,
                    outcome.refusal());
        }
        if (login.leftMillis() > 0 || login.hasExpired()) {
            context.runOnContext(turn -> watchExpiry());
        }
        return Reply.ok();
    }

    private void watchExpiry() {
        context.owner().cancelTimer(timerId);
        if (isClosed) {
            return;
        }
        if (login.hasExpired()) {
            whenExpired.run();
        } else {
            timerId =
                    context.owner()
                            .setTimer(
                                    1 + Math.min(CHECK_MILLIS_MAX, login.leftMillis()),
                                    due -> watchExpiry());
        }
    }

    void close() {
        isClosed = true;
        context.owner().cancelTimer(timerId);
    }
}
