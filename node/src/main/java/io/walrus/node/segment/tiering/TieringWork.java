package io.walrus.node.segment.tiering;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Tiering;
import io.walrus.metadata.ViewChange;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Ticker;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/** A node's background work for the object store. Any thread may call; nothing blocks. */
public final class TieringWork implements MaintainedPart {

    private final Transfers transfers;
    private final Uploads uploads;
    private final Uploader uploader;
    private final LocalRetention retention;
    private final MissingObjects missing;
    private final GarbageDeletion garbage;
    private final Folder folder;
    private final CatalogWriter catalogs;
    private final CatalogRemoval catalogRemoval;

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
        this.uploads = new Uploads(node);
        this.uploader = new Uploader(node, uploads, transfers);
        this.catalogs = new CatalogWriter(node);
        this.catalogRemoval = new CatalogRemoval(node);
        this.retention = new LocalRetention(node, transfers, witnesses, catalogs);
        this.missing = new MissingObjects(node, transfers);
        this.garbage = new GarbageDeletion(node);
        this.folder = new Folder(node, uploads, old, pausedMillis);
    }

    public Uploads uploads() {
        return uploads;
    }

    public List<Ticker> tickers() {
        return List.of(
                uploads.ticker(),
                uploader.ticker(),
                retention.ticker(),
                missing.ticker(),
                garbage.ticker(),
                catalogs.ticker(),
                catalogRemoval.ticker(),
                folder.ticker());
    }

    @Override
    public void addTickers(BiConsumer<Period, Ticker> tickers) {
        tickers().forEach(ticker -> tickers.accept(Period.SLOW, ticker));
    }

    /** Takes one change at a time. */
    @Override
    public void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        Tiering tiering = view.tiering().orElse(null);
        if (tiering == null) {
            for (String name : change.topics().orElse(view.topics().keySet())) {
                // Only a restored partition can have attached objects.
                if (view.topic(name).filter(one -> one.firstSegment().isFromBackup()).isPresent()) {
                    folder.onChange(view, name);
                    missing.onChange(view, name);
                }
            }
            return;
        }
        uploads.onChange(tiering);
        garbage.onChange(tiering);
        // Topics may have opted in before the cluster had a store, or its current name.
        ViewChange relevant = tiering.owner().equals(owner) ? change : ViewChange.whole(view);
        catalogRemoval.onChange(relevant);
        for (String name : relevant.topics().orElse(view.topics().keySet())) {
            catalogs.onChange(view, name);
            uploader.onChange(view, name);
            retention.onChange(view, name);
            folder.onChange(view, name);
            missing.onChange(view, name);
        }
        owner = tiering.owner();
    }

    /** Ends the running work after its next step. */
    @Override
    public void stop() {
        transfers.stop();
        garbage.stop();
        catalogs.stop();
        catalogRemoval.stop();
        folder.stop();
    }
}
