package io.walrus.wal.tool;

import io.walrus.wal.WalException;
import io.walrus.wal.catalog.CursorStore;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.CursorSlotFormat;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.LogLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;

/** Opens the cursors for the journal's replay, and says then which of them are lost. */
final class CursorCheck implements Closeable {

    private final Path path;
    private final CursorStore store;
    private String damage;

    /**
     * @param slotsInUse how many slots the catalogue knows
     */
    CursorCheck(OverlayDisk disk, Path dir, int slotsInUse) throws IOException {
        this.path = dir.resolve(LogLayout.CURSORS);
        if (!disk.exists(path) && slotsInUse > 0) {
            damage = "the cursor file is missing";
        }
        this.store = open(disk, dir);
    }

    private CursorStore open(Disk disk, Path dir) throws IOException {
        try {
            return CursorStore.open(disk, dir, 0);
        } catch (WalException refused) {
            if (refused.kind() != WalException.Kind.DAMAGED) {
                throw refused;
            }
            damage = "both copies of the header are damaged";
            ByteBuffer header = LittleEndian.allocate(CursorSlotFormat.HEADER_BYTES);
            CursorSlotFormat.writeHeaderCopy(header, 0, CursorSlotFormat.HEADER_BYTES);
            try (DiskFile file = disk.open(path)) {
                file.write(0, header);
            }
            return CursorStore.open(disk, dir, 0);
        }
    }

    CursorStore store() {
        return store;
    }

    void run(Collection<Topic> topics, Findings findings) {
        if (damage != null) {
            findings.damaged(path, 0, damage);
        }
        for (Topic topic : topics) {
            topic.cursors().forEach((name, slot) -> check(topic, name, slot, findings));
        }
    }

    private void check(Topic topic, String cursor, int slot, Findings findings) {
        try {
            store.get(slot, topic.stream().id());
        } catch (WalException lost) {
            findings.damaged(
                    path,
                    lost.position(),
                    "topic %s, cursor \"%s\": both copies of its value are damaged"
                            .formatted(topic.name(), cursor));
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
