package io.walrus.bench;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Reads the command line of a suite. */
public final class OptionParser {

    private OptionParser() {}

    /**
     * Applies the arguments in their order.
     *
     * @param flags the options without a value
     * @param option receives the name and the value of every other one
     */
    public static void parse(
            List<String> arguments,
            Map<String, Runnable> flags,
            BiConsumer<String, String> option) {
        for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
            String name = rest.next();
            Runnable flag = flags.get(name);
            if (flag != null) {
                flag.run();
            } else if (rest.hasNext()) {
                option.accept(name, rest.next());
            } else {
                throw new IllegalArgumentException("unknown option or missing value: " + name);
            }
        }
    }
}
