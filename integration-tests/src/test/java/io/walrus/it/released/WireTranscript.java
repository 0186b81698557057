package io.walrus.it.released;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Plays a file of requests to nodes that it names, and compares each reply with its form. */
final class WireTranscript implements AutoCloseable {

    /** {@code a> request}, {@code a2< reply}: the node, its connection, what happens, the text. */
    private static final Pattern LINE = Pattern.compile("([a-z])(\\d*)(>>|[?]>|>|<) ?(.*)");

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Path file;
    private final Path dir;
    private final Map<String, JarNode> nodes = new HashMap<>();
    private final Map<String, WireConnection> connections = new LinkedHashMap<>();
    private final List<String> faults = new ArrayList<>();
    private final Map<String, String> kept = new HashMap<>();
    private String repeated = "";
    private String lastReply = "";

    /**
     * @param dir where the nodes' data goes
     */
    WireTranscript(Path file, Path dir) {
        this.file = file;
        this.dir = dir;
    }

    /** Plays all lines; returns each reply that differs, with its line and request. */
    List<String> play() throws IOException {
        List<String> lines = Files.readAllLines(file);
        for (int i = 0; i < lines.size(); i++) {
            int number = i + 1;
            var line = new StringBuilder(lines.get(i));
            while (i + 1 < lines.size() && lines.get(i + 1).startsWith(" ")) {
                line.append(lines.get(++i).substring(1).stripLeading());
            }
            if (!line.isEmpty() && line.charAt(0) != '#') {
                play(file.getFileName() + ":" + number, line.toString());
            }
        }
        return faults;
    }

    private void play(String at, String line) throws IOException {
        Matcher step = LINE.matcher(line);
        if (!step.matches()) {
            direct(line.split(" "));
            return;
        }
        String name = step.group(1) + step.group(2);
        String text = step.group(4);
        for (Map.Entry<String, String> value : kept.entrySet()) {
            text = text.replace("{" + value.getKey() + "}", value.getValue());
        }
        switch (step.group(3)) {
            case ">" -> connection(name).send(text);
            case ">>" -> connection(name).sendRaw(text);
            case "?>" -> repeated = text;
            default -> compare(at, name, text);
        }
    }

    private void compare(String at, String name, String form) throws IOException {
        String expected = WireText.of(form);
        if (!repeated.isEmpty()) {
            String request = repeated;
            repeated = "";
            compareLast(at + ": " + request, () -> connection(name).ask(request), expected);
            return;
        }
        WireConnection connection = connection(name);
        lastReply = connection.receive();
        String fault = ReplyPattern.fault(expected, lastReply);
        if (!fault.isEmpty()) {
            faults.add(at + ": " + connection.answered() + ": " + fault);
        }
        if (connection.hasEnded()) {
            connections.remove(name);
        }
    }

    private interface Question {
        String ask() throws IOException;
    }

    /** What other nodes have to learn first is asked again until it is so. */
    private void compareLast(String request, Question question, String expected) {
        var last = new String[1];
        try {
            Awaitility.await()
                    .atMost(PATIENCE)
                    .pollDelay(Duration.ZERO)
                    .until(() -> ReplyPattern.fault(expected, last[0] = question.ask()).isEmpty());
        } catch (ConditionTimeoutException never) {
            faults.add(request + ": " + ReplyPattern.fault(expected, String.valueOf(last[0])));
        }
    }

    private WireConnection connection(String name) throws IOException {
        for (Map.Entry<String, WireConnection> other : connections.entrySet()) {
            if (!other.getKey().equals(name)) {
                other.getValue().flush();
            }
        }
        WireConnection known = connections.get(name);
        if (known == null) {
            known = new WireConnection(nodes.get(name.substring(0, 1)).clientPort());
            connections.put(name, known);
        }
        return known;
    }

    /**
     * {@code node NAME [VARIABLE=VALUE…] [FLAG…]}, {@code kill NAME}, {@code exit NAME CODE},
     * {@code keep KEY [hex]}.
     */
    private void direct(String[] words) throws IOException {
        String name = words[1];
        switch (words[0]) {
            case "node" -> nodes.put(name, start(name, List.of(words).subList(2, words.length)));
            case "keep" -> kept.put(name, lastValue(name, words.length > 2));
            case "kill" -> nodes.get(name).process().kill();
            case "exit" -> {
                String code = Integer.toString(nodes.get(name).process().awaitExit());
                if (!code.equals(words[2])) {
                    faults.add(
                            "node " + name + ": expected exit code " + words[2] + ", got " + code);
                }
            }
            default -> throw new IllegalArgumentException("no such line: " + List.of(words));
        }
    }

    /** Returns the value of a key at any depth of the last reply, as JSON or as an i64 in hex. */
    private String lastValue(String key, boolean isHex) throws IOException {
        JsonNode reply = new ObjectMapper().readTree(lastReply);
        JsonNode value = reply.has(key) ? reply.get(key) : reply.findPath(key);
        return isHex ? HexFormat.of().toHexDigits(value.asLong()) : value.toString();
    }

    private JarNode start(String name, List<String> words) {
        var environment = new HashMap<String, String>();
        var flags = new ArrayList<String>();
        for (String word : words) {
            String meant = word.replace("{store}", dir.resolve("store").toString());
            for (Map.Entry<String, JarNode> node : nodes.entrySet()) {
                meant =
                        meant.replace(
                                "{" + node.getKey() + "}",
                                "127.0.0.1:" + node.getValue().raftPort());
            }
            if (word.matches("[A-Z_]+=.*")) {
                environment.put(
                        word.substring(0, word.indexOf('=')),
                        word.substring(word.indexOf('=') + 1));
            } else {
                flags.add(meant.replace("{dir}", file.getParent().toString()));
            }
        }
        return JarNode.start(dir.resolve(name), environment, flags);
    }

    @Override
    public void close() throws IOException {
        for (WireConnection connection : connections.values()) {
            connection.close();
        }
        nodes.values().forEach(JarNode::close);
    }
}
