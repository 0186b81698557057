package io.walrus.node.security.permissions;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.PasswordToken;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.RawClient;
import io.walrus.protocol.Verb;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The client port. In a request, {@code <0x00ff>} stands for bytes, and {@code <entry ...>} for an
 * entry after its length.
 */
final class NativeEndpoint implements Endpoint {
    private static final Pattern BYTES = Pattern.compile("<0x([0-9a-f ]+)>");
    private static final Pattern ENTRY = Pattern.compile("<entry (.*)>", Pattern.DOTALL);

    private static final String UNKNOWN_FIELDS = "WITH later=1,wanted=? ";

    private final int port;
    private final Map<String, RawClient> clients = new HashMap<>();

    NativeEndpoint(int port) {
        this.port = port;
    }

    @Override
    public boolean accepts(String request) {
        return request.matches("[A-Z]+( .*)?");
    }

    @Override
    public List<String> routes() {
        return Stream.of(Verb.values()).map(Verb::name).toList();
    }

    @Override
    public String routeOf(String request) {
        return request.replace(UNKNOWN_FIELDS, "").split(" ", 2)[0];
    }

    /** Fields must neither grant a right nor change the outcome. */
    @Override
    public List<String> versionsOf(String request) {
        return List.of(request, request.replaceFirst("^(FOR \\S+ \\S+ )?", "$0" + UNKNOWN_FIELDS));
    }

    @Override
    public String send(String user, String request) {
        byte[] frame = RawClient.frame(encode(request));
        if (user.equals(NO_LOGIN) || routeOf(request).equals("AUTH")) {
            try (RawClient client = RawClient.connect(port)) {
                return client.sendBytes(frame).receive();
            }
        }
        return clients.computeIfAbsent(user, this::logIn).sendBytes(frame).receive();
    }

    @Override
    public String unauthenticated() {
        return "^ERR (UNAUTHORIZED|FORBIDDEN only nodes)";
    }

    @Override
    public String forbidden(Resource resource) {
        return "^ERR FORBIDDEN";
    }

    @Override
    public boolean isRetriable(String reply) {
        return reply.startsWith("ERR NO_LEADER");
    }

    void close() {
        clients.values().forEach(RawClient::close);
    }

    private RawClient logIn(String user) {
        RawClient client = RawClient.connect(port);
        assertThat(client.ask("AUTH " + new PasswordToken(user, PASSWORD).text())).startsWith("OK");
        return client;
    }

    private static byte[] encode(String request) {
        String raw = BYTES.matcher(request).replaceAll(hex -> literal(parseHex(hex.group(1))));
        return ENTRY.matcher(raw)
                .replaceAll(entry -> literal(RawClient.frame(entry.group(1).getBytes(ISO_8859_1))))
                .getBytes(ISO_8859_1);
    }

    private static byte[] parseHex(String digits) {
        return HexFormat.of().parseHex(digits.replace(" ", ""));
    }

    private static String literal(byte[] bytes) {
        return Matcher.quoteReplacement(new String(bytes, ISO_8859_1));
    }
}
