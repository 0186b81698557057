import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which open transactions can still change the group's offsets. The offset sent last wins.
 */
final class PendingOffsets {

    /** The producers for each partition, in the order in which they sent their offsets. */
    private final Map<Integer, List<Producer.Versions>> senders = new HashMap<>();

    void add(int partition, Producer.Versions sender) {
        var order = senders.computeIfAbsent(partition, absent -> new ArrayList<>());
        order.remove(sender);
        order.add(sender);
    }

    void end(Producer.Versions sender, boolean commits) {
        for (var order : senders.values()) {
            if (commits) {
                order.subList(0, order.indexOf(sender) + 1).clear();
            } else {
                order.remove(sender);
            }
        }
    }

    void overwrite(int partition) {
        senders.remove(partition);
    }

    boolean mayChange(int partition) {
        return !senders.getOrDefault(partition, List.of()).isEmpty();
    }
}
