package io.walrus.node.security.permissions;

import io.walrus.internal.PasswordToken;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.adapter.console.HttpRoute;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The HTTP port. A request is a path, which is below {@code /api/v1/} unless it starts with a
 * slash, and the body of a POST. A reply is the status and the body.
 */
final class HttpEndpoint implements Endpoint {
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final URI api;

    HttpEndpoint(int port) {
        this.api = URI.create("http://127.0.0.1:" + port + "/api/v1/");
    }

    @Override
    public boolean accepts(String request) {
        return request.matches("[/a-z].*");
    }

    @Override
    public List<String> routes() {
        return Stream.of(HttpRoute.values()).map(HttpRoute::name).toList();
    }

    @Override
    public String routeOf(String request) {
        return HttpRoute.of(api.resolve(request.split(" ", 2)[0]).getPath()).orElseThrow().name();
    }

    @Override
    public String send(String user, String request) {
        String[] words = request.split(" ", 2);
        var builder = HttpRequest.newBuilder(api.resolve(words[0])).timeout(Duration.ofMinutes(1));
        if (!user.equals(NO_LOGIN)) {
            builder.header("Authorization", "Bearer " + new PasswordToken(user, PASSWORD).text());
        }
        if (words.length > 1) {
            builder.header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(words[1]));
        }
        var response =
                client.sendAsync(builder.build(), HttpResponse.BodyHandlers.ofLines()).join();
        boolean isEndless =
                response.headers().allValues("Content-Type").contains("text/event-stream");
        try (Stream<String> lines = response.body()) {
            return response.statusCode()
                    + " "
                    + lines.limit(isEndless ? 1 : Long.MAX_VALUE).collect(Collectors.joining("\n"));
        }
    }

    @Override
    public String unauthenticated() {
        return "^401 ";
    }

    @Override
    public String forbidden(Resource resource) {
        return "^401 ";
    }

    @Override
    public boolean isRetriable(String reply) {
        return reply.startsWith("503 ");
    }
}
