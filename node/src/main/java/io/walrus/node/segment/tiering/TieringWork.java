package io.walrus.node.segment.tiering;

import io.walrus.metadata.Tiering;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.segment.compaction.UploadedSegments;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.JobRunner;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/** A node's background work for the object store. Any thread may call; nothing blocks. */
public final class TieringWork implements MaintainedPart {

    private final Transfers transfers;
    private final Uploads uploads;
    private final CatalogWriter catalogs;
    private final Folder folder;
    private final List<JobRunner> jobs;

    /** The cluster's name in the store at the latest change, or empty before it had a store. */
    private volatile String owner = "";

    /**
     * @param pausedMillis for how much longer a backup needs the segments of a partition unchanged
     */
    public TieringWork(
            TieringNode node,
            WitnessLinks witnesses,
            OldSegments old,
            ToLongFunction<StoredTopic> pausedMillis) {
        this.transfers = new Transfers(node);
        this.uploads = new Uploads(node.forJob());
        this.catalogs = new CatalogWriter(node.forJob());
        this.folder = new Folder(node.forJob(), uploads, old, pausedMillis);
        this.jobs =
                List.of(
                        uploads,
                        new Uploader(node.forJob(), uploads, transfers),
                        new LocalRetention(node.forJob(), transfers, witnesses, catalogs),
                        new AttachedProbes(node.forJob()),
                        new ObjectTriage(node.forJob()),
                        new MissingObjects(node.forJob(), transfers),
                        new GarbageDeletion(node.forJob()),
                        catalogs,
                        new CatalogRemoval(node.forJob()),
                        folder);
    }

    public UploadedSegments uploadedSegments() {
        return folder;
    }

    public Uploads uploads() {
        return uploads;
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        jobs.forEach(job -> job.addTickers(tickers));
    }

    @Override
    public void onChange(ViewChange change) {
        // Topics may have opted in before the cluster had a store, or its current name.
        String current = change.view().tiering().map(Tiering::owner).orElse("");
        ViewChange relevant = current.equals(owner) ? change : ViewChange.whole(change.view());
        jobs.forEach(job -> job.onChange(relevant));
        owner = current;
    }

    @Override
    public void monitor() {
        jobs.forEach(JobRunner::monitor);
    }

    /** Ends the running work after its next step. */
    @Override
    public void stop() {
        jobs.forEach(JobRunner::stop);
        transfers.stop();
    }

    /** Writes the outdated catalogs when the node stops. The caller must limit its wait. */
    public CompletionStage<Void> flushCatalogs() {
        return catalogs.flush();
    }
}
