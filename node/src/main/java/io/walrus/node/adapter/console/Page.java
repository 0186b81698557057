package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The files of the console page, as they are in the jar. */
final class Page {

    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html",
                    "css", "text/css",
                    "js", "text/javascript",
                    "txt", "text/plain",
                    "svg", "image/svg+xml");
    private static final String[] FILES = {
        "index.html",
        "console.css",
        "console.js",
        "look.js",
        "help.js",
        "map.js",
        "charts.js",
        "overview.js",
        "router.js",
        "session.js",
        "lists.js",
        "topics.js",
        "groups.js",
        "transactions.js",
        "entries.js",
        "tail.js",
        "actions.js",
        "payload.js",
        "icon.svg",
        "uPlot.iife.min.js",
        "uPlot.min.css",
        "uPlot.LICENSE.txt"
    };

    /** The addresses of the console's views, which router.js tells apart. */
    private static final Pattern VIEWS =
            Pattern.compile(
                    "/(topics(/[^/]+)?|groups?|kafka-groups?|cursors|transactions?|segments)?");

    /** A prefix becomes part of the markup, so it must be a plain path on the same host. */
    private static final Pattern PREFIX = Pattern.compile("(/[A-Za-z0-9._~-]+){1,16}/?");

    /** One file and its media type. */
    record Part(String type, Buffer bytes) {}

    private final Map<String, Part> parts = new HashMap<>();

    Page() {
        for (String file : FILES) {
            String type = TYPES.get(file.substring(file.lastIndexOf('.') + 1));
            parts.put("/" + file, new Part(type, read(file)));
        }
    }

    static boolean isView(String path) {
        return VIEWS.matcher(path).matches();
    }

    static boolean isFile(String path) {
        return path.startsWith("/") && Arrays.asList(FILES).contains(path.substring(1));
    }

    /**
     * @param prefix the part of the path that a proxy reports to have removed
     */
    Optional<Part> part(String path, @Nullable String prefix) {
        if (!isView(path)) {
            return Optional.ofNullable(parts.get(path));
        }
        Part index = parts.get("/index.html");
        String html = index.bytes().toString().replace("=\"./", "=\"" + root(path, prefix));
        return Optional.of(new Part(index.type(), Buffer.buffer(html)));
    }

    /** Relative addresses work under any prefix, unless the browser omits the slash after it. */
    private static String root(String path, @Nullable String prefix) {
        if (prefix != null && PREFIX.matcher(prefix).matches()) {
            return prefix.endsWith("/") ? prefix : prefix + "/";
        }
        return path.lastIndexOf('/') == 0 ? "./" : "../";
    }

    private static Buffer read(String file) {
        try (InputStream in = Page.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException(
                        "the console file " + file + " is missing from the jar");
            }
            return Buffer.buffer(in.readAllBytes());
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }
}
