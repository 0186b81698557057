package io.walrus.node.options;

import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the manual's table of options from {@link NodeOption}. */
class OptionsTableTest {

    @Test
    void manualListsEveryOption() throws IOException {
        ManualPage.at("node/docs/reference/configuration.md")
                .checkTable(
                        "options",
                        List.of("Key, flags and variables", "Default", "Meaning"),
                        Stream.of(NodeOption.values()).map(OptionsTableTest::row));
    }

    private static List<String> row(NodeOption option) {
        var names = new ArrayList<>(List.of(option.key()));
        names.addAll(option.flags());
        names.addAll(option.variables());

        String shown = option.shownDefault();
        boolean isLiteral = !shown.isEmpty() && shown.equals(option.byDefault());
        return List.of(
                ManualPage.code(names.stream()),
                isLiteral ? "`" + shown + "`" : shown,
                option.text());
    }
}
