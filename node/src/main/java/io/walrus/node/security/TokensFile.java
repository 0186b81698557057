package io.walrus.node.security;

import io.walrus.node.NodeOptions;
import io.walrus.node.security.access.Tokens;
import io.walrus.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The access rules of a node. The tokens file is read again when it changes. */
final class TokensFile {

    private static final System.Logger LOG = System.getLogger(TokensFile.class.getName());

    private final Path file;
    private final WatchedFiles<Tokens> watched;
    private volatile Tokens rules;

    /**
     * @param decoyKey see {@link Tokens#parse(String, Supplier)}
     */
    TokensFile(NodeOptions options, Supplier<String> decoyKey) {
        this.file = Path.of(options.tokensFile());
        this.rules = Tokens.withoutFile(NodeLogins.areRequired(options), decoyKey);
        this.watched =
                new WatchedFiles<>(
                        options.tokensFile().isEmpty() ? Map.of() : Map.of("--tokens", file),
                        () -> read(decoyKey),
                        this::take);
    }

    private void take(Tokens read) {
        boolean isReload = rules.wantsToken();
        rules = read;
        if (isReload) {
            warnings().forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
        }
    }

    List<String> warnings() {
        return rules.warnings().stream().map(warning -> file + ": " + warning).toList();
    }

    WatchedFiles<?> files() {
        return watched;
    }

    Tokens rules() {
        return rules;
    }

    private Tokens read(Supplier<String> decoyKey) throws IOException {
        String text = TextFile.read(file);
        try {
            return Tokens.parse(text, decoyKey);
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(file + ": " + refused.getMessage(), refused);
        }
    }
}
