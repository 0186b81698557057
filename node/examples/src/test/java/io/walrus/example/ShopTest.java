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
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the whole application as a process, and uses it through HTTP. */
@Timeout(300)
class ShopTest {

    private static final Pattern SERVING = Pattern.compile("Serving (http://\\S+)/");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir private Path dir;
    private Process shop;
    private String address;

    @BeforeEach
    void start() throws IOException {
        Path log = dir.resolve("shop.log");
        var command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--class-path=" + System.getProperty("java.class.path"),
                        "-Dshop.port=0",
                        "-Dshop.data=" + dir.resolve("data"),
                        Main.class.getName());
        shop =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        await().atMost(2, MINUTES)
                .until(() -> !shop.isAlive() || SERVING.matcher(Files.readString(log)).find());
        Matcher serving = SERVING.matcher(Files.readString(log));
        assertTrue(serving.find(), Files.readString(log));
        address = serving.group(1);
    }

    @AfterEach
    void kill() throws InterruptedException {
        shop.destroyForcibly().waitFor();
    }

    @Test
    void countsOnlyValidShipmentsAcrossACrash() throws Exception {
        for (String invalid : List.of("", "{", "[]", "{}", tea(0))) {
            send("PUT", "/orders/1", invalid, 400);
        }
        send("POST", "/orders/1/ship", "", 404);
        send("PUT", "/orders/1", tea(1), 200);
        send("PUT", "/orders/2", tea(20), 200);
        send("PUT", "/orders/3", tea(300), 200);
        send("POST", "/orders/2/cancel", "", 200);
        send("POST", "/orders/1/ship", "", 200);
        awaitUnitsOfTea("1");

        kill();
        start();

        send("PUT", "/orders/1", tea(1), 409);
        assertEquals("order 1 is already SHIPPED", send("POST", "/orders/1/ship", "", 409));
        assertEquals("order 2 is already CANCELLED", send("POST", "/orders/2/ship", "", 409));
        send("POST", "/orders/3/ship", "", 200);
        awaitUnitsOfTea("301");
        assertEquals("0", send("GET", "/sales/coffee", "", 200));

        shop.destroy();
        assertTrue(shop.waitFor(2, MINUTES), "the shop stops on SIGTERM");
    }

    private static String tea(int quantity) {
        return "{\"product\": \"tea\", \"quantity\": " + quantity + "}";
    }

    private void awaitUnitsOfTea(String units) {
        await().atMost(2, MINUTES)
                .untilAsserted(() -> assertEquals(units, send("GET", "/sales/tea", "", 200)));
    }

    private String send(String method, String path, String body, int expectedStatus)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(address + path))
                        .method(method, BodyPublishers.ofString(body))
                        .build();
        HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
        assertEquals(expectedStatus, response.statusCode(), response.body());
        return response.body();
    }
}
