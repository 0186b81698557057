package io.walrus.cli;

import io.vertx.core.Vertx;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;

/** What the tests of commands share: a server, and runs of the command line against it. */
@SuppressWarnings({"exports", "missing-explicit-ctor"}) // A test class is no part of the API.
public abstract class CliAtServer {

    public final Vertx vertx = Vertx.vertx();
    public final ScriptedLog log = new ScriptedLog();
    public ScriptedServer server = ScriptedServer.answering(vertx, log);

    @AfterEach
    void closeVertx() {
        ScriptedServer.await(vertx.close());
    }

    public CliRun run(String... arguments) {
        List<String> all = new ArrayList<>(Arrays.asList(arguments));
        all.add("--addr");
        all.add(server.address());
        return CliRun.of(all.toArray(String[]::new));
    }

    public void useServer(Function<Request, Reply> answer) {
        server = ScriptedServer.answering(vertx, answer);
    }

    /** Like a node of version 0.3.0, the server knows neither PREVIEW nor CREATE. */
    public void useServerWithoutPreviews(Function<Request, Reply> answer) {
        useServer(
                request ->
                        request instanceof PreviewCommand || request instanceof RecordCommand.Create
                                ? new Reply.Err(
                                        ErrorCode.NO_COMMAND,
                                        "no such command: " + ((Command) request).verb())
                                : answer.apply(request));
    }

    /** The requests so far that change something. */
    public List<Request> changesReceived() {
        return server.received().stream()
                .filter(
                        request ->
                                request instanceof Command command
                                        && command.verb().effect() != Verb.Effect.NONE)
                .toList();
    }

    /** Like a node of an earlier release, the server does not know the verbs for records. */
    public void useServerWithoutRecords(Function<Request, Reply> answer) {
        useServer(
                request ->
                        request instanceof Command command
                                        && (command.unpinned() instanceof Command.OnRecords
                                                || command.unpinned()
                                                        instanceof GroupCommand.TakeRecords)
                                ? new Reply.Err(
                                        ErrorCode.NO_COMMAND, "no such command: " + command.verb())
                                : answer.apply(request));
    }
}
