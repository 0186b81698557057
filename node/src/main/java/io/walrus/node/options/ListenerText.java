package io.walrus.node.options;

import io.walrus.node.options.ListenerOptions.Port;
import io.walrus.node.options.ListenerOptions.Tls;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses the description of an added listener: its name, followed by {@code key=value} settings.
 */
public final class ListenerText {
    private static final int LISTENERS_MAX = 16;
    private static final int HOST_LENGTH_MAX = 255;
    private static final List<String> KEYS =
            List.of(
                    "host",
                    "client-port",
                    "client-advertise",
                    "kafka-port",
                    "kafka-advertise",
                    "tls",
                    "tls-cert",
                    "tls-key",
                    "tls-ca",
                    "logins");

    /** A space separates settings only before a key, so that a path may contain spaces. */
    private static final Pattern SEPARATOR = Pattern.compile("\\s(?=[\\w-]+=)");

    private final String name;
    private final Map<String, String> settings = new HashMap<>();

    private ListenerText(String name) {
        this.name = name;
    }

    /**
     * Returns the default listener, followed by those that the texts describe.
     *
     * @throws IllegalArgumentException if one is invalid, or two have the same name or port
     */
    public static List<ListenerOptions> parseAll(
            ListenerOptions standard, List<String> texts, boolean hasIssuer) {
        require(
                texts.size() <= LISTENERS_MAX,
                "listeners: expected at most %d, got %d".formatted(LISTENERS_MAX, texts.size()));
        var all = new ArrayList<>(List.of(standard));
        var ports = new ArrayList<>(standard.ports());
        for (String text : texts) {
            ListenerOptions added = parse(standard, text, hasIssuer);
            require(
                    all.stream().noneMatch(earlier -> earlier.name().equals(added.name())),
                    "two listeners are named '%s'; give each its own name".formatted(added.name()));
            for (Port port : added.ports()) {
                ports.forEach(earlier -> requireDistinct(earlier, port));
                ports.add(port);
            }
            all.add(added);
        }
        return List.copyOf(all);
    }

    /** Whether a text looks like one listener, although its paths may contain commas. */
    static boolean isSingle(String text) {
        List<String> parts = List.of(SEPARATOR.split(text.strip(), -1));
        long keys = parts.stream().map(part -> part.split("=", -1)[0]).distinct().count();
        return parts.size() > 1
                && keys == parts.size()
                && parts.stream().allMatch(part -> part.startsWith("tls-") || !part.contains(","));
    }

    /** Vert.x would share such a port, and pass each connection to either listener. */
    private static void requireDistinct(Port one, Port other) {
        require(
                one.number() == 0
                        || one.number() != other.number()
                        || !one.host().equals(other.host()),
                "%s and %s are both %d; give each its own port"
                        .formatted(one.numberSetting(), other.numberSetting(), one.number()));
    }

    private static ListenerOptions parse(ListenerOptions standard, String text, boolean hasIssuer) {
        String[] parts = SEPARATOR.split(text.strip(), -1);
        String name = parts[0].strip();
        require(
                name.matches("[a-z][a-z0-9-]{0,31}") && !name.equals("default"),
                "listeners: expected a name and settings, such as 'outside kafka-port=9094', got '%s'; a name has up to 32 lower-case letters, digits and dashes, and is not 'default'"
                        .formatted(text));
        try {
            var listener = new ListenerText(name);
            Arrays.stream(parts).skip(1).forEach(listener::set);
            return listener.build(standard, hasIssuer);
        } catch (IllegalArgumentException refused) {
            throw new IllegalArgumentException(
                    "listener '%s': %s".formatted(name, refused.getMessage()), refused);
        }
    }

    private void set(String setting) {
        String key = setting.substring(0, setting.indexOf('='));
        String value = setting.substring(key.length() + 1).strip();
        require(
                KEYS.contains(key),
                "unknown setting '%s'; expected one of %s".formatted(key, String.join(", ", KEYS)));
        require(!value.isEmpty(), key + " has no value; omit it to use its default");
        require(settings.put(key, value) == null, key + " is set twice");
    }

    private ListenerOptions build(ListenerOptions standard, boolean hasIssuer) {
        String host =
                OptionRules.hostOf("host", settings.getOrDefault("host", standard.client().host()));
        List<String> logins =
                get("logins").isEmpty() ? List.of() : List.of(get("logins").split("\\+", -1));
        var listener =
                new ListenerOptions(
                        name,
                        port("client", host),
                        port("kafka", host),
                        tls(standard.tls()),
                        logins(logins, hasIssuer));
        require(
                !listener.ports().isEmpty(),
                "it has no port; set client-port, kafka-port or both. Spaces separate the settings, and '+' separates login methods");
        return listener;
    }

    private Port port(String protocol, String host) {
        String number = get(protocol + "-port");
        String key = protocol + "-advertise";
        Advertised advertised = Advertised.parse(key, get(key), false);
        if (number.isEmpty()) {
            require(get(key).isEmpty(), "%s requires %s-port".formatted(key, protocol));
            return new Port(name, protocol, host, -1, advertised);
        }
        require(
                number.matches("[0-9]{1,5}") && Integer.parseInt(number) <= 65_535,
                "%s-port: expected 0 to 65535, got '%s'".formatted(protocol, number));
        String told = advertised.hostOr(host);
        require(
                told.matches("[\\w.:%-]+")
                        && told.length() <= HOST_LENGTH_MAX
                        && !OptionRules.isWildcard(told),
                "clients cannot connect to '%s'; set %s to the address that they use"
                        .formatted(told, key));
        return new Port(name, protocol, host, Integer.parseInt(number), advertised);
    }

    private Tls tls(Tls ofNode) {
        var own = new Tls(get("tls-cert"), get("tls-key"), get("tls-ca"));
        String mode = get("tls");
        require(
                List.of("", "none", "node").contains(mode),
                "tls: expected none or node, got '%s'".formatted(mode));
        if (own.equals(Tls.NONE)) {
            require(
                    ofNode.isOn() || !mode.equals("node"),
                    "tls=node requires --tls-cert and --tls-key");
            return mode.equals("none") ? Tls.NONE : ofNode;
        }
        require(
                mode.isEmpty(),
                "tls=%s cannot be combined with tls-cert, tls-key or tls-ca".formatted(mode));
        require(
                own.isOn() && !own.key().isEmpty(),
                "TLS requires both a certificate and its key; set tls-cert and tls-key");
        return own;
    }

    /** Returns the default methods for an empty list. */
    static Set<LoginMethod> logins(List<String> words, boolean hasIssuer) {
        require(
                hasIssuer || words.stream().noneMatch(word -> login(word) == LoginMethod.OIDC),
                "the login method 'oidc' requires a provider; set --oidc-issuer and --oidc-audience");
        return words.isEmpty()
                ? LoginMethod.DEFAULTS.stream()
                        .filter(method -> hasIssuer || method != LoginMethod.OIDC)
                        .collect(Collectors.toUnmodifiableSet())
                : words.stream().map(ListenerText::login).collect(Collectors.toUnmodifiableSet());
    }

    private static LoginMethod login(String word) {
        for (LoginMethod method : LoginMethod.values()) {
            if (method.name().equalsIgnoreCase(word.strip())) {
                return method;
            }
        }
        throw new IllegalArgumentException(
                "logins: expected one of %s, got '%s'"
                        .formatted(wordsOf(Set.of(LoginMethod.values())), word));
    }

    /** Returns the names of login methods for a message. */
    public static String wordsOf(Set<LoginMethod> methods) {
        return methods.stream()
                .sorted()
                .map(method -> method.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(", "));
    }

    private String get(String key) {
        return settings.getOrDefault(key, "");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
