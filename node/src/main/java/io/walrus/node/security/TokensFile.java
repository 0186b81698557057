package io.walrus.node.security;

import io.walrus.node.NodeOptions;
import io.walrus.node.security.access.AccessRules;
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
    private final WatchedFiles<AccessRules> watched;
    private volatile AccessRules rules = AccessRules.open();

    /**
     * @param decoyKey see {@link AccessRules#parse(String, Supplier)}
     */
    TokensFile(NodeOptions options, Supplier<String> decoyKey) {
        this.file = Path.of(options.tokensFile());
        this.watched =
                new WatchedFiles<>(
                        options.tokensFile().isEmpty() ? Map.of() : Map.of("--tokens", file),
                        () -> read(decoyKey),
                        this::take);
    }

    private void take(AccessRules read) {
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

    AccessRules rules() {
        return rules;
    }

    private AccessRules read(Supplier<String> decoyKey) throws IOException {
        String text = TextFile.read(file);
        try {
            return AccessRules.parse(text, decoyKey);
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(file + ": " + refused.getMessage(), refused);
        }
    }
}
