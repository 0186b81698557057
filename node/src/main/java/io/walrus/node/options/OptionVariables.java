package io.walrus.node.options;

import io.walrus.text.NearNames;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the options of a node from environment variables. */
public final class OptionVariables {

    /**
     * The value of a variable that Kubernetes injects for a service. A service named {@code
     * walrus-kafka}, for example, sets {@code WALRUS_KAFKA_PORT=tcp://10.96.0.7:9092}.
     */
    private static final Pattern SERVICE_LINK = Pattern.compile("(tcp|udp|sctp)://\\S+:[0-9]+");

    private OptionVariables() {}

    static Map<NodeOption, Object> read(Map<String, String> environment) {
        var found = new EnumMap<NodeOption, Object>(NodeOption.class);
        for (NodeOption option : NodeOption.values()) {
            for (String name : option.variables()) {
                String text = environment.getOrDefault(name, "");
                boolean isInjected =
                        option.kind() == NodeOption.Kind.PORT
                                && SERVICE_LINK.matcher(text).matches();
                if (!text.isBlank() && !isInjected) {
                    found.put(option, value(option, name, text));
                    break;
                }
            }
        }
        return found;
    }

    /**
     * Returns a warning for each variable that is overridden by its older name, or that looks like
     * a misspelling of a known one. Other unknown names are left alone, because scripts and
     * Kubernetes use the prefix too.
     *
     * @param others the known variables that do not belong to a node option
     */
    public static List<String> warnings(
            Map<String, String> environment, Collection<String> others) {
        return Stream.concat(overridden(environment), misspelled(environment, others)).toList();
    }

    private static Stream<String> overridden(Map<String, String> environment) {
        return Arrays.stream(NodeOption.values())
                .map(NodeOption::variables)
                .filter(names -> disagree(names, environment))
                .map(
                        names ->
                                "ignoring %s, because %s is set too"
                                        .formatted(names.get(1), names.get(0)));
    }

    private static boolean disagree(List<String> names, Map<String, String> environment) {
        Stream<String> texts =
                names.stream().map(name -> environment.getOrDefault(name, "").strip());
        return texts.filter(text -> !text.isEmpty()).distinct().count() > 1;
    }

    private static Stream<String> misspelled(
            Map<String, String> environment, Collection<String> others) {
        var known = new TreeSet<>(others);
        Arrays.stream(NodeOption.values()).forEach(option -> known.addAll(option.variables()));
        return environment.entrySet().stream()
                .filter(variable -> !SERVICE_LINK.matcher(variable.getValue()).matches())
                .map(Map.Entry::getKey)
                .filter(name -> name.startsWith("WALRUS_") && !known.contains(name))
                .filter(name -> !NearNames.of(name, known).isEmpty())
                .sorted()
                .map(
                        name ->
                                "ignoring the unknown environment variable %s; %s"
                                        .formatted(name, NearNames.question(name, known)));
    }

    private static Object value(NodeOption option, String name, String text) {
        if (option.byDefault() instanceof Number) {
            return number(option, name, text);
        }
        // Of the other kinds, only a switch can be invalid.
        return OptionSpelling.parse(option.kind(), text)
                .orElseThrow(() -> invalid(name, "true or false", text));
    }

    private static long number(NodeOption option, String name, String text) {
        long min = option.min() == Long.MIN_VALUE ? 0 : option.min();
        long max =
                option.byDefault() instanceof Integer
                        ? Math.min(option.max(), Integer.MAX_VALUE)
                        : option.max();
        long number =
                OptionSpelling.number(option.kind(), text)
                        .filter(parsed -> parsed >= min)
                        .orElseThrow(() -> invalid(name, "a number that is at least " + min, text));
        if (number > max) {
            throw invalid(name, "a number that is at most " + max, text);
        }
        return number;
    }

    private static IllegalArgumentException invalid(String name, String expected, String text) {
        return new IllegalArgumentException(
                "environment variable %s must be %s, got '%s'".formatted(name, expected, text));
    }
}
