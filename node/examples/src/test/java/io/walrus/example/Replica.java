package io.walrus.example;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One run of {@code shop.jar} as a process. */
final class Replica {

    private static final Pattern SERVING = Pattern.compile("Serving (http://\\S+)/");
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int EXIT_CODE_OF_SIGTERM = 143;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Process process;
    private final Path log;
    private volatile String address = "";
    private volatile boolean isStopping;

    /** Starts the process in a directory, and does not wait for it. */
    Replica(Path dir, String... args) throws IOException {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx512m", "-Dshop.port=0", "-jar"));
        command.add(Path.of("target/shop.jar").toAbsolutePath().toString());
        command.addAll(List.of(args));
        log = Files.createTempFile(dir, "shop", ".log");
        process =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
    }

    Replica awaitReady() throws IOException {
        await().atMost(PATIENCE).until(() -> !process.isAlive() || SERVING.matcher(log()).find());
        Matcher serving = SERVING.matcher(log());
        assertTrue(serving.find(), log());
        address = serving.group(1);
        await().atMost(PATIENCE).untilAsserted(() -> expect(200, "GET", "/ready", ""));
        return this;
    }

    HttpResponse<String> send(String method, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(address + path))
                        .method(method, BodyPublishers.ofString(body))
                        .timeout(PATIENCE)
                        .build();
        return HTTP.send(request, BodyHandlers.ofString());
    }

    /** Sends a request, checks its status, and returns the body of the response. */
    String expect(int status, String method, String path, String body)
            throws IOException, InterruptedException {
        HttpResponse<String> response = send(method, path, body);
        assertEquals(status, response.statusCode(), method + " " + path + ": " + response.body());
        return response.body();
    }

    void awaitSales(String product, long units) {
        await().atMost(PATIENCE)
                .untilAsserted(
                        () ->
                                assertEquals(
                                        Long.toString(units),
                                        expect(200, "GET", "/sales/" + product, "")));
    }

    boolean isStopping() {
        return isStopping;
    }

    /** Sends SIGTERM, and checks that the process ends without logging an exception. */
    void stop() throws IOException, InterruptedException {
        isStopping = true;
        process.destroy();
        assertTrue(process.waitFor(2, MINUTES), log());
        assertEquals(EXIT_CODE_OF_SIGTERM, process.exitValue(), log());
        assertTrue(log().lines().noneMatch(line -> line.startsWith("\tat ")), log());
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    private String log() throws IOException {
        return Files.readString(log);
    }
}
