package io.walrus.node.security.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Maps a certificate's subject to a user name, with the syntax of Kafka's {@code
 * ssl.principal.mapping.rules}. The first rule that matches the whole subject decides. Immutable.
 */
public final class PrincipalRules {
    private static final String PART = "((?:[^\\\\/]++|\\\\.)*+)";
    private static final Pattern RULE =
            Pattern.compile(
                    "\\s*(?:DEFAULT|RULE:" + PART + "/" + PART + "/([LU]?))\\s*(?:,\\s*|\\z)");
    private static final Pattern RESERVED =
            Pattern.compile(
                    "\\s*|\\*|ANONYMOUS|(token|oidc|node|client-id):.*|.*\\p{Cntrl}.*",
                    Pattern.DOTALL);

    /** Uses the whole subject. */
    public static final PrincipalRules DEFAULT = parse("DEFAULT");

    private record Rule(Pattern pattern, String replacement, String letterCase) {
        String apply(String subject) {
            String name = pattern.matcher(subject).replaceAll(replacement);
            return switch (letterCase) {
                case "L" -> name.toLowerCase(Locale.ROOT);
                case "U" -> name.toUpperCase(Locale.ROOT);
                default -> name;
            };
        }
    }

    private final List<Rule> rules;

    private PrincipalRules(List<Rule> rules) {
        this.rules = List.copyOf(rules);
    }

    /** Reads rules that are separated by commas, or throws an {@link IllegalArgumentException}. */
    public static PrincipalRules parse(String text) {
        var rules = new ArrayList<Rule>();
        Matcher next = RULE.matcher(text);
        do {
            if (!next.lookingAt()) {
                throw new IllegalArgumentException(
                        "--tls-principal-rules: expected DEFAULT or RULE:pattern/replacement/ with an optional L or U, got '%s'"
                                .formatted(text.substring(next.regionStart())));
            }
            rules.add(
                    next.group(1) == null
                            ? ruleOf("(?s).+", "$0", "")
                            : ruleOf(next.group(1), next.group(2), next.group(3)));
        } while (next.region(next.end(), text.length()).regionStart() < text.length());
        return new PrincipalRules(rules);
    }

    private static Rule ruleOf(String pattern, String replacement, String letterCase) {
        try {
            var rule = new Rule(Pattern.compile(pattern), replacement, letterCase);
            // The empty alternative always matches, so this checks the replacement's groups.
            var _ = "".replaceFirst("|" + pattern, replacement);
            return rule;
        } catch (IllegalArgumentException | IndexOutOfBoundsException invalid) {
            throw new IllegalArgumentException(
                    "--tls-principal-rules: RULE:%s/%s/ is invalid: %s"
                            .formatted(
                                    pattern,
                                    replacement,
                                    invalid instanceof PatternSyntaxException syntax
                                            ? syntax.getDescription()
                                            : invalid.getMessage()),
                    invalid);
        }
    }

    /**
     * Returns empty if no rule matches, or if the name belongs to another kind of login or quota.
     */
    Optional<String> userOf(String subject) {
        return rules.stream()
                .filter(rule -> rule.pattern().matcher(subject).matches())
                .findFirst()
                .map(rule -> rule.apply(subject))
                .filter(name -> !RESERVED.matcher(name).matches());
    }
}
