package io.walrus.node.security.permissions;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * The Kafka port. A request consists of an API, its versions, and its fields as JSON. The versions
 * are {@code 3}, {@code 0-3}, or {@code *} for all that the node offers. A reply consists of {@code
 * OK} or its errors, its fields, and its bytes.
 */
final class KafkaEndpoint implements Endpoint {
    private static final JsonMapper JSON =
            JsonMapper.builder()
                    .enable(JsonReadFeature.ALLOW_UNQUOTED_FIELD_NAMES)
                    .addModule(
                            new SimpleModule().addDeserializer(BaseRecords.class, new OneRecord()))
                    .build();
    private static final Pattern RETRIABLE =
            Pattern.compile(
                    "COORDINATOR_|NOT_COORDINATOR|NOT_LEADER|LEADER_NOT|CONCURRENT_TRANSACTIONS");

    private final KafkaCluster cluster;
    private final List<String> routes = new ArrayList<>();
    private final Map<String, RawKafkaClient> clients = new HashMap<>();

    KafkaEndpoint(KafkaCluster cluster) throws IOException {
        this.cluster = cluster;
        var offered =
                cluster.connect(1)
                        .call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
        for (var api : offered.apiKeys()) {
            ApiKeys key = ApiKeys.forId(api.apiKey());
            // Like Kafka, the node lists versions of Produce that it cannot parse.
            IntStream.rangeClosed(Math.max(api.minVersion(), key.oldestVersion()), api.maxVersion())
                    .forEach(version -> routes.add(key.name + " " + version));
        }
    }

    @Override
    public boolean accepts(String request) {
        return request.matches("[A-Z][a-z].*");
    }

    @Override
    public List<String> routes() {
        return routes;
    }

    @Override
    public List<String> versionsOf(String request) {
        String[] words = request.split(" ", 3);
        String[] range = words[1].split("-", 2);
        Stream<String> chosen =
                words[1].equals("*")
                        ? routes.stream().filter(route -> route.startsWith(words[0] + " "))
                        : IntStream.rangeClosed(
                                        Integer.parseInt(range[0]),
                                        Integer.parseInt(range[range.length - 1]))
                                .mapToObj(version -> words[0] + " " + version);
        return chosen.map(route -> route + " " + words[2]).toList();
    }

    @Override
    public String routeOf(String request) {
        return request.substring(0, request.indexOf(" {"));
    }

    @Override
    public String send(String user, String request) throws IOException {
        String[] words = request.split(" ", 3);
        ApiKeys key =
                Stream.of(ApiKeys.values())
                        .filter(one -> one.name.equals(words[0]))
                        .findFirst()
                        .orElseThrow();
        short version = Short.parseShort(words[1]);
        ApiMessage message = JSON.readValue(words[2], key.messageType.newRequest().getClass());
        if (user.equals(NO_LOGIN) || key.name.startsWith("Sasl")) {
            try (RawKafkaClient client = cluster.connect(1)) {
                if (key == ApiKeys.SASL_AUTHENTICATE) {
                    client.handshake();
                }
                return call(client, message, version);
            } catch (EOFException | SocketException closed) {
                return "CLOSED";
            }
        }
        RawKafkaClient client = clients.remove(user);
        if (client == null) {
            client = cluster.connect(1).logIn(user, PASSWORD);
        }
        String reply = call(client, message, version);
        // A connection that has failed is not reused, so it does not fail the later rows.
        clients.put(user, client);
        return reply;
    }

    @Override
    public String unauthenticated() {
        return "^CLOSED";
    }

    @Override
    public String forbidden(Resource resource) {
        return "^" + resource + "_AUTHORIZATION_FAILED ";
    }

    @Override
    public boolean isRetriable(String reply) {
        return RETRIABLE.matcher(reply).lookingAt();
    }

    private static String call(RawKafkaClient client, ApiMessage request, short version)
            throws IOException {
        ApiMessage reply = client.call(request, version, ApiMessage.class);
        var bytes = MessageUtil.toByteBufferAccessor(reply, version);
        String raw =
                ISO_8859_1.decode(bytes.buffer().duplicate()).toString().replaceAll("[^ -~]+", " ");
        String errors =
                AbstractResponse.parseResponse(ApiKeys.forId(reply.apiKey()), bytes, version)
                        .errorCounts()
                        .keySet()
                        .stream()
                        .filter(error -> error != Errors.NONE)
                        .map(Errors::name)
                        .sorted()
                        .collect(Collectors.joining(","));
        return (errors.isEmpty() ? "OK" : errors) + " " + reply + " " + raw;
    }

    /** Reads a batch with one record: its value, and the producer and epoch of a transaction. */
    private static final class OneRecord extends JsonDeserializer<BaseRecords> {
        @Override
        public BaseRecords deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            String[] words = parser.getText().split(" ", 3);
            var record = new SimpleRecord(words[0].getBytes(UTF_8));
            return words.length == 1
                    ? MemoryRecords.withRecords(Compression.NONE, record)
                    : MemoryRecords.withTransactionalRecords(
                            Compression.NONE,
                            Long.parseLong(words[1]),
                            Short.parseShort(words[2]),
                            0,
                            record);
        }
    }
}
