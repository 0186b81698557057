package io.walrus.it.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.walrus.testing.ManualPage;
import io.walrus.testing.QuotedFigures;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class QuotedFiguresTest {
    private final QuotedFigures figures =
            new QuotedFigures(
                    """
                    | Workload | Walrus | Ratio |
                    |---|---:|---:|
                    | Appends | 1,155,719 | 4.75 (4.17–5.45) |
                    | Reads | 12 | – |

                    | Workload | Walrus |
                    |---|---:|
                    | Reads | 13 |
                    """);

    @Test
    void readmeAgreesWithTheBenchmarks() throws IOException {
        var benchmarks = new QuotedFigures(ManualPage.at("node/docs/benchmarks.md").text());
        String readme = ManualPage.at("README.md").text();

        assertThat(readme).isEqualTo(benchmarks.updated(readme));
    }

    @Test
    void quoteGetsTheMedianAndKeepsItsDecimals() {
        String stale = quote("Appends | Ratio", "1.0") + " at " + quote("Appends | Walrus", "7");

        assertThat(figures.updated(stale))
                .isEqualTo(
                        quote("Appends | Ratio", "4.8")
                                + " at "
                                + quote("Appends | Walrus", "1,155,719"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Scans | Walrus",
                "Appends | Redis",
                "Reads | Ratio",
                "Reads | Walrus",
                "Appends"
            })
    void quoteMustNameExactlyOneNumber(String cell) {
        assertThatIllegalArgumentException().isThrownBy(() -> figures.updated(quote(cell, "1")));
    }

    private static String quote(String cell, String number) {
        return "<!-- figure: " + cell + " -->" + number + "<!-- /figure -->";
    }
}
