package io.walrus.it.process;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures a node's process from outside, through {@code jcmd} and the node's HTTP port. */
public record NodeProbe(long pid, int httpPort) {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Pattern HEAP_TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

    /** Returns the bytes that survive a full collection, and saves their histogram in the file. */
    public long liveHeapBytes(Path histogram) throws IOException {
        String classes = jcmd("GC.class_histogram");
        Files.writeString(histogram, classes);
        Matcher total = HEAP_TOTAL.matcher(classes);
        if (!total.find()) {
            throw new IOException("expected a histogram of process " + pid + ", got " + classes);
        }
        return Long.parseLong(total.group(1));
    }

    public String jcmd(String command) throws IOException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        var builder =
                new ProcessBuilder(
                        jcmd.toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "-J-XX:+UseSerialGC",
                        Long.toString(pid),
                        command);
        return WalrusJar.await(builder.redirectErrorStream(true).start(), new byte[0]).out();
    }

    /** Returns the first sample of the metric with this name. */
    public double metric(String name) throws IOException {
        return get("/metrics")
                .lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ') + 1)))
                .findFirst()
                .orElseThrow(() -> new IOException("the node does not report " + name));
    }

    /** Returns the body of a response, which must have the status 200. */
    public String get(String path) throws IOException {
        URI uri = URI.create("http://127.0.0.1:" + httpPort + path);
        try {
            HttpResponse<String> response =
                    HTTP.send(
                            HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(),
                            HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IOException(
                        "expected status 200 from %s, got %d: %s"
                                .formatted(uri, response.statusCode(), response.body()));
            }
            return response.body();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + uri, interrupted);
        }
    }
}
