package io.walrus.node.command;

import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionSpelling;
import io.walrus.node.options.OptionValues;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.TypeConversionException;

/** Adds the flags of all node options to a command, and reads back which were given. */
final class OptionFlags implements IModelTransformer {

    /** Below picocli's own default of -1, so that the help lists them before other flags. */
    private static final int FIRST = -2;

    @Override
    public CommandSpec transform(CommandSpec command) {
        for (NodeOption option : NodeOption.values()) {
            if (!option.flags().isEmpty()) {
                command.addOption(flag(option));
            }
        }
        return command;
    }

    private static OptionSpec flag(NodeOption option) {
        String shown = option.shownDefault();
        OptionSpec.Builder flag =
                OptionSpec.builder(option.flags().toArray(String[]::new))
                        .order(FIRST)
                        .description(
                                option.text()
                                        + (shown.isEmpty() ? "." : " (default: " + shown + ")."));
        boolean hasValue = !option.valueLabel().isEmpty();
        switch (option.kind()) {
            case SWITCH -> flag.type(Boolean.class).arity(hasValue ? "1" : "0");
            case LIST -> flag.type(List.class).auxiliaryTypes(String.class).splitRegex(",");
            case BYTES -> flag.type(Long.class).converters(OptionFlags::bytes);
            case MILLIS -> flag.type(Long.class).converters(OptionFlags::millis);
            default -> flag.type(option.byDefault().getClass());
        }
        return hasValue ? flag.paramLabel(option.valueLabel()).build() : flag.build();
    }

    private static long bytes(String text) {
        return OptionSpelling.number(NodeOption.Kind.BYTES, text)
                .filter(bytes -> bytes >= 0)
                .orElseThrow(
                        () ->
                                new TypeConversionException(
                                        "expected a size such as 32MiB, got '%s'".formatted(text)));
    }

    private static long millis(String text) {
        String problem =
                "expected milliseconds or a duration such as 30s or 7d, got '%s'".formatted(text);
        return OptionSpelling.number(NodeOption.Kind.MILLIS, text)
                .orElseThrow(() -> new TypeConversionException(problem));
    }

    static OptionValues given(CommandSpec command) {
        Map<NodeOption, Object> values = new EnumMap<>(NodeOption.class);
        for (NodeOption option : NodeOption.values()) {
            if (!option.flags().isEmpty()) {
                Object value = command.findOption(option.flags().get(0)).getValue();
                if (value != null) {
                    values.put(option, value);
                }
            }
        }
        return OptionValues.of(values);
    }
}
