package io.walrus.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.datatype.jsr310.deser.LocalDateDeserializer;
import com.fasterxml.jackson.datatype.jsr310.ser.LocalDateSerializer;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.DatabindCodec;
import io.walrus.client.Codec;
import io.walrus.client.WalrusClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs an application in a JVM of its own, because libraries read some settings only once. */
@Tag("slow")
class GlobalSettingsTest {

    @Test
    void applicationWithUnusualSettingsEmbedsANode(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Dfile.encoding=ISO-8859-1",
                                "-Duser.timezone=Pacific/Chatham",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Application.class.getName(),
                                directory.resolve("data").toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            boolean succeeded = process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(succeeded).as("%s", Files.readString(output, ISO_8859_1)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Application {

        record Invoice(LocalDate dueOn) {}

        public static void main(String[] args) {
            try {
                // This locale has a dotless i, a decimal comma and Arabic digits.
                Locale.setDefault(Locale.forLanguageTag("tr-TR-u-nu-arab"));
                Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
                run(args[0]);
                System.exit(0);
            } catch (Throwable failure) {
                failure.printStackTrace();
                System.exit(1);
            }
        }

        private static void run(String directory) {
            var config = JsonObject.of("dataDir", directory, "clientPort", -1, "raftPort", 0);
            NodeOptions options = NodeOptions.fromJson(config.encode());
            var invoice = new Invoice(LocalDate.of(2026, 3, 1));
            Codec<Invoice> codec = Codec.json(Invoice.class);
            assertThat(codec.encode(invoice)).hasToString("{\"dueOn\":\"2026-03-01\"}");

            configureMapper();
            Buffer value = codec.encode(invoice);
            assertThat(value.toString()).contains("\"due_on\" : \"20260301\"");

            WalrusClient client =
                    WalrusNode.create(Vertx.vertx(), options).start().await().client();
            client.register("Invoices").await();
            client.transaction(tx -> tx.append("Invoices", value)).await();
            assertThat(client.get("Invoices").await()).contains(value);
        }

        private static void configureMapper() {
            DateTimeFormatter days = DateTimeFormatter.BASIC_ISO_DATE;
            DatabindCodec.mapper()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .enable(DeserializationFeature.USE_JAVA_ARRAY_FOR_JSON_ARRAY)
                    .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                    .registerModule(
                            new SimpleModule()
                                    .addSerializer(Long.class, ToStringSerializer.instance)
                                    .addSerializer(LocalDate.class, new LocalDateSerializer(days))
                                    .addDeserializer(
                                            LocalDate.class, new LocalDateDeserializer(days)));
        }
    }
}
