package io.walrus.node.adapter.console;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClient;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Admits the POST requests under {@code /api/v1/actions/}, on the event loop. Each runs through an
 * in-process client that has only the viewer's rights.
 *
 * <p>Another site cannot trigger an action. It does not have the bearer token, a browser sends its
 * JSON only after a preflight request that this port refuses, and the browser reports where the
 * request comes from.
 */
final class ActionApi {

    static final String PATH = "/api/v1/actions/";
    static final int BODY_BYTES_MAX = 128 << 10;
    static final int REQUESTS_MAX = 8;

    private static final String PREVIEW = "/preview";

    private final Vertx vertx;
    private final ConsoleOptions options;
    private final HttpReports reports;
    private final Supplier<Optional<? extends CommandTransport>> transports;

    private int running;

    ActionApi(
            Vertx vertx,
            ConsoleOptions options,
            HttpReports reports,
            Supplier<Optional<? extends CommandTransport>> transports) {
        this.vertx = vertx;
        this.options = options;
        this.reports = reports;
        this.transports = transports;
    }

    void answer(Action action, HttpServerRequest request, Viewer viewer, HttpAnswer answer) {
        var audit = new ActionAudit(viewer.gate(), request.path());
        try {
            admit(request, viewer);
        } catch (RequestRefused refused) {
            audit.failed(refused);
            answer.failed(refused);
            return;
        }
        running++;
        // A browser may resend a request whose idle connection is closed without a response.
        long timer = vertx.setTimer(options.requestMillis(), late -> timeOut(request, answer));
        bodyOf(request)
                .compose(
                        body ->
                                run(
                                        action,
                                        request.path().endsWith(PREVIEW),
                                        audit.of(new ActionBody(body)),
                                        viewer))
                .onComplete(json -> audit.succeeded(), audit::failed)
                .onComplete(
                        done -> {
                            running--;
                            vertx.cancelTimer(timer);
                        })
                .onComplete(
                        json -> answer.json(200, JsonText.encode(json)),
                        failure -> answer.failed(ActionRequest.explain(failure)));
    }

    private void admit(HttpServerRequest request, Viewer viewer) {
        Optional<String> readOnly = viewer.whyReadOnly();
        if (readOnly.isPresent()) {
            throw new RequestRefused(403, readOnly.get());
        }
        if (!isSameOrigin(request)) {
            throw new RequestRefused(
                    403,
                    "actions are not accepted from another site; open the console directly, or make your proxy send the browser's host and port as X-Forwarded-Host");
        }
        String type = Objects.requireNonNullElse(request.getHeader("Content-Type"), "");
        if (!type.split(";", 2)[0].strip().equalsIgnoreCase("application/json")) {
            throw new RequestRefused(
                    415, "expected the Content-Type application/json, got '" + type + "'");
        }
        if (running >= REQUESTS_MAX) {
            request.response().putHeader("Retry-After", "1");
            throw new RequestRefused(
                    503, "this node is already running " + REQUESTS_MAX + " actions; try again");
        }
    }

    /** Over plain HTTP a browser may send only Origin, and other programs send neither header. */
    private static boolean isSameOrigin(HttpServerRequest request) {
        String site = request.getHeader("Sec-Fetch-Site");
        if (site != null) {
            return site.equals("same-origin");
        }
        String origin = request.getHeader("Origin");
        return origin == null
                || Stream.of("Host", "X-Forwarded-Host")
                        .map(request::getHeader)
                        .filter(Objects::nonNull)
                        .map(hosts -> hosts.split(",", 2)[0].strip())
                        .anyMatch(
                                host ->
                                        origin.equalsIgnoreCase("http://" + host)
                                                || origin.equalsIgnoreCase("https://" + host));
    }

    private static Future<Buffer> bodyOf(HttpServerRequest request) {
        Promise<Buffer> whole = Promise.promise();
        Buffer body = Buffer.buffer();
        request.handler(
                chunk -> {
                    if (body.length() + chunk.length() <= BODY_BYTES_MAX) {
                        body.appendBuffer(chunk);
                    } else {
                        whole.tryFail(
                                new RequestRefused(
                                        413,
                                        "the request is larger than %d KiB; use the command line"
                                                .formatted(BODY_BYTES_MAX >> 10)));
                    }
                });
        request.exceptionHandler(
                broken ->
                        whole.tryFail(new RequestRefused(400, "the request's body is incomplete")));
        request.endHandler(end -> whole.tryComplete(body));
        return whole.future();
    }

    private void timeOut(HttpServerRequest request, HttpAnswer answer) {
        if (request.isEnded()) {
            answer.problem(
                    504,
                    "no result within %d ms; the action may still take effect, so check before you repeat it"
                            .formatted(options.requestMillis()));
        } else {
            request.connection().close();
        }
    }

    private Future<JsonObject> run(
            Action action, boolean isPreview, ActionBody body, Viewer viewer) {
        List<TopicMetadata> partitions = viewer.partitions(reports, body.text("topic"));
        Optional<String> refusal =
                action.refusal(
                        viewer,
                        partitions.get(0).name(),
                        body.json().getValue("group") instanceof String group ? group : null);
        if (refusal.isPresent()) {
            throw new RequestRefused(403, refusal.get());
        }
        CommandTransport local =
                transports
                        .get()
                        .orElseThrow(
                                () -> new RequestRefused(503, "the node is starting; try again"));
        WalrusClient client = WalrusClient.over(vertx, new ViewerTransport(local, viewer));
        var request = new ActionRequest(client, partitions, body);
        return Future.succeededFuture(action)
                .compose(isPreview ? request::preview : request::perform)
                .eventually(client::close);
    }

    /** Checks every command, so that revoking a token also stops its running action. */
    private record ViewerTransport(CommandTransport local, Viewer viewer)
            implements CommandTransport {
        @Override
        public Future<Reply> send(Command command) {
            Optional<String> refusal = viewer.refusal(command);
            return refusal.isPresent()
                    ? Future.succeededFuture(new Reply.Err(ErrorCode.FORBIDDEN, refusal.get()))
                    : local.send(command);
        }

        @Override
        public Future<Void> close() {
            return local.close();
        }
    }
}
