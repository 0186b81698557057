package io.walrus.client.connection;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetSocket;
import io.walrus.client.ServerCheck;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Credentials;
import io.walrus.client.common.LoginFailure;
import io.walrus.client.common.ReplyContents;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.PasswordToken;
import io.walrus.internal.WebTokens;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameHandler;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.FrameRefused;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyParser;
import io.walrus.text.JsonText;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a new connection and applies a {@link ServerCheck}, before any other request is
 * written. Used on the connection's event loop.
 */
final class Handshake implements FrameHandler {

    private final @Nullable ServerCheck check;
    private final Deque<Command> unanswered = new ArrayDeque<>();
    private final Promise<Void> verified = Promise.promise();

    private final NetSocket socket;
    private final boolean mayStayAnonymous;

    /** The refusal of the token, while HELLO finds out whether the node has any logins. */
    private @Nullable LoginFailure refusedToken;

    private Handshake(NetSocket socket, boolean mayStayAnonymous, @Nullable ServerCheck check) {
        this.socket = socket;
        this.mayStayAnonymous = mayStayAnonymous;
        this.check = check;
    }

    /** A node checks a token of its file at once, but may be too busy for any other login. */
    static boolean isNeeded(WalrusClientOptions options) {
        return options.getServerCheck() != null
                || PasswordToken.parse(options.getToken()).isPresent()
                || WebTokens.looksLikeOne(options.getToken());
    }

    /**
     * Succeeds if the server accepts the token and passes the check; else closes the socket.
     * Without a check, a node that has no logins need not accept the token.
     */
    static Future<Void> run(
            Vertx vertx,
            NetSocket socket,
            WalrusClientOptions options,
            Credentials credentials,
            String token,
            @Nullable ServerCheck check) {
        var handshake = new Handshake(socket, !credentials.isLogin(), check);
        if (!token.isEmpty()) {
            handshake.unanswered.add(new Command.Auth(token));
        }
        if (check != null) {
            handshake.unanswered.add(new Command.Hello());
        }
        return handshake.start(vertx, options.getRequestTimeoutMillis());
    }

    /** Applies a check without logging in, which is a part of connecting. */
    static Future<Void> greet(
            Vertx vertx, NetSocket socket, WalrusClientOptions options, ServerCheck check) {
        var handshake = new Handshake(socket, true, check);
        handshake.unanswered.add(new Command.Hello());
        return handshake.start(vertx, options.getConnectTimeoutMillis());
    }

    private Future<Void> start(Vertx vertx, long timeoutMillis) {
        FrameParser frames = FrameParser.ofReplies();
        socket.handler(read -> frames.parse(read, this));
        socket.exceptionHandler(verified::tryFail);
        socket.closeHandler(closed -> verified.tryFail(TcpSession.whyClosed(socket, false)));
        long timer =
                ContextTimers.after(
                        vertx.getOrCreateContext(),
                        timeoutMillis,
                        () -> verified.tryFail("no reply within " + timeoutMillis + " ms"));
        writeUnanswered();
        return verified.future()
                .andThen(done -> vertx.cancelTimer(timer))
                .onFailure(refused -> socket.close());
    }

    private void writeUnanswered() {
        Buffer requests = Buffer.buffer();
        unanswered.forEach(request -> CommandWriter.append(requests, request));
        socket.write(requests);
    }

    @Override
    public void onFrame(Buffer bytes, int start, int end) {
        Command request = unanswered.poll();
        if (request == null || verified.future().isComplete()) {
            return;
        }
        try {
            Reply reply = ReplyParser.parse(request.verb(), bytes, start, end);
            if (refusedToken != null && hasLogins(ReplyContents.jsonOrEmpty(reply))) {
                verified.tryFail(refusedToken);
            } else if (reply instanceof Reply.Err err) {
                onError(request, err);
            } else if (check == null) {
                verified.tryComplete();
            } else if (unanswered.isEmpty()) {
                check.mismatch(JsonText.parseObject(((Reply.Json) reply).text()))
                        .ifPresentOrElse(verified::tryFail, verified::tryComplete);
            }
        } catch (RuntimeException unreadable) {
            verified.tryFail("cannot verify the server: " + unreadable.getMessage());
        }
    }

    private void onError(Command request, Reply.Err err) {
        String why = "the server refused " + request.verb() + ": " + err.message();
        boolean isFinal = check == null && err.code() == ErrorCode.UNAUTHORIZED;
        var failure = new LoginFailure(why, isFinal ? err : null);
        if (isFinal && mayStayAnonymous) {
            refusedToken = failure;
            unanswered.add(new Command.Hello());
            writeUnanswered();
        } else {
            verified.tryFail(failure);
        }
    }

    /** Nodes before 0.4.0 list no methods, and have logins only if they require one. */
    private static boolean hasLogins(JsonObject hello) {
        return hello.getValue("logins") instanceof JsonArray methods
                ? !methods.equals(JsonArray.of("anonymous"))
                : hello.getBoolean("auth", true);
    }

    @Override
    public void onRefused(FrameRefused refused) {
        verified.tryFail(FrameRefused.insteadOfReply(refused.lengthBytes()));
    }
}
