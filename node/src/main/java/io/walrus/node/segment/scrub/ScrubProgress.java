package io.walrus.node.segment.scrub;

import io.vertx.core.json.DecodeException;
import io.walrus.node.segment.tiering.ObjectPass;
import io.walrus.node.task.ClusterClock;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.Optional;

/**
 * A node's running pass and its last full one, which it saves as JSON. The times are those of
 * {@link ClusterClock#monotonicMillis} in memory, and those of the wall clock on disk. A wrong
 * clock therefore matters only at a restart.
 *
 * @param startedMillis when the running pass started
 * @param finishedMillis when the last pass finished
 * @param objects the scrub of the object store when this was last saved
 */
record ScrubProgress(
        Optional<ScrubPass> running,
        long startedMillis,
        Optional<ScrubPass> last,
        long finishedMillis,
        Optional<ObjectPass> objects) {

    static final ScrubProgress NONE =
            new ScrubProgress(Optional.empty(), 0, Optional.empty(), 0, Optional.empty());

    /** Forgets a pass that is dated in the future, since it could postpone the next for years. */
    static ScrubProgress decode(String json, ClusterClock clock) {
        ScrubProgress saved;
        try {
            saved = ReportJson.read(JsonText.parseObject(json), ScrubProgress.class);
        } catch (DecodeException malformed) {
            return NONE;
        }
        long now = clock.monotonicMillis();
        long shift = now - clock.wallMillis();
        boolean isPast = saved.finishedMillis + shift <= now + ClusterClock.TOLERANCE_MILLIS;
        return new ScrubProgress(
                saved.running,
                Math.min(now, saved.startedMillis + shift),
                isPast ? saved.last : Optional.empty(),
                Math.min(now, saved.finishedMillis + shift),
                saved.objects);
    }

    String encode(ClusterClock clock) {
        long shift = clock.wallMillis() - clock.monotonicMillis();
        var dated =
                new ScrubProgress(
                        running, startedMillis + shift, last, finishedMillis + shift, objects);
        return JsonText.encode(ReportJson.write(dated));
    }

    ScrubProgress started(ScrubPass pass, long nowMillis) {
        return new ScrubProgress(Optional.of(pass), nowMillis, last, finishedMillis, objects);
    }

    ScrubProgress advanced(ScrubPass pass) {
        return started(pass, startedMillis);
    }

    ScrubProgress finished(long nowMillis) {
        return new ScrubProgress(Optional.empty(), startedMillis, running, nowMillis, objects);
    }

    ScrubProgress withObjects(Optional<ObjectPass> pass) {
        return new ScrubProgress(running, startedMillis, last, finishedMillis, pass);
    }

    /**
     * The age of the last full pass. Before there is one, it counts from the start of the first.
     */
    long ageMillis(long nowMillis) {
        if (last.isPresent()) {
            return nowMillis - finishedMillis;
        }
        return running.isPresent() ? nowMillis - startedMillis : nowMillis;
    }

    /** Whether the latest pass had anything to verify. */
    boolean coversSegments() {
        return running.or(() -> last)
                .filter(pass -> pass.totalSegments() > 0 || pass.segments() > 0)
                .isPresent();
    }

    boolean hasFoundDamage() {
        return running.map(ScrubPass::damagedSegments).orElse(0L) > 0
                || last.map(ScrubPass::damagedSegments).orElse(0L) > 0;
    }
}
