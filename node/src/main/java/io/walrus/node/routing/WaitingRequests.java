package io.walrus.node.routing;

import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.ViewChange;
import io.walrus.node.append.WaitingTopics;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.GroupCommand;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The requests that no node could answer, by the topic whose next change may allow it. Thread-safe.
 */
final class WaitingRequests {

    private final Map<String, List<RoutedRequest>> byTopic = new ConcurrentHashMap<>();
    private final WaitingTopics topics = new WaitingTopics();
    private final Consumer<RoutedRequest> retry;
    private final Ticker ticker = new Ticker(this::tick);

    WaitingRequests(Consumer<RoutedRequest> retry) {
        this.retry = retry;
    }

    void add(RoutedRequest request) {
        String topic = awaitedTopic(request);
        byTopic.compute(
                topic,
                (name, earlier) -> {
                    List<RoutedRequest> requests = earlier == null ? new ArrayList<>() : earlier;
                    requests.add(request);
                    return requests;
                });
        topics.add(topic);
        ticker.request();
    }

    /** A group's requests wait for its coordinator, which leads the topic of the group's state. */
    private static String awaitedTopic(RoutedRequest request) {
        return request.command() instanceof GroupCommand command
                ? new GroupTopic(request.pin().foundTopicId(), command.group()).name()
                : request.command().topic();
    }

    boolean isAwaited(String topic) {
        return byTopic.containsKey(topic);
    }

    void onChange(ViewChange change) {
        if (!byTopic.isEmpty()) {
            change.topics().ifPresentOrElse(this::retry, () -> retry(topics.takeAll()));
        }
    }

    /** Retries requests while any are waiting, which also refuses those whose time is up. */
    Ticker ticker() {
        return ticker;
    }

    private boolean tick() {
        retry(topics.takeNext());
        return !topics.isEmpty();
    }

    private void retry(Collection<String> names) {
        for (String topic : names) {
            List<RoutedRequest> requests = byTopic.remove(topic);
            if (requests != null) {
                requests.forEach(retry);
            }
        }
    }
}
