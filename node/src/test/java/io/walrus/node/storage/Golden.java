package io.walrus.node.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;

/** Reads the golden files of this package, which have one value in hexadecimal on each line. */
public final class Golden {

    private Golden() {}

    public static List<byte[]> lines(String name) throws IOException {
        try (InputStream file = requireNonNull(Golden.class.getResourceAsStream(name))) {
            return new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> HexFormat.of().parseHex(line.replace(" ", "")))
                    .toList();
        }
    }
}
