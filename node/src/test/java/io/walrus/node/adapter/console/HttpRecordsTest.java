package io.walrus.node.adapter.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** The components of these records are the keys of the HTTP API, which must not be renamed. */
final class HttpRecordsTest {
    @ParameterizedTest(name = "{0}")
    @CsvFileSource(resources = "http-records.csv")
    void recordKeepsItsComponents(String type, String names) throws ClassNotFoundException {
        assertThat(Class.forName("io.walrus.node." + type).getRecordComponents())
                .extracting(RecordComponent::getName)
                .containsExactly(names.split(" "));
    }
}
