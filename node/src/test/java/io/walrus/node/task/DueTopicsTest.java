package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DueTopicsTest {

    private final DueTopics due = new DueTopics();

    @Test
    void newDeadlineReplacesThatOfASleepingTopic() {
        var topics = new DueTopics();
        topics.beginCheck("a");
        topics.endCheck("a", 10);

        topics.beginCheck("a");
        topics.endCheck("a", 20);

        assertThat(topics.nextMillis()).isEqualTo(20);
    }

    @Test
    void topicSleepsUntilItsDeadline() {
        due.beginCheck("logs");
        due.endCheck("logs", 500);
        due.wakeForAppend("without-a-rule");

        assertThat(due.at(499)).isEmpty();
        assertThat(due.at(500)).containsExactly("logs");
    }

    @Test
    void appendDuringACheckKeepsTheTopicDue() {
        due.beginCheck("logs");
        due.wakeForAppend("logs");
        due.endCheck("logs", 500);

        assertThat(due.at(0)).containsExactly("logs");
    }
}
