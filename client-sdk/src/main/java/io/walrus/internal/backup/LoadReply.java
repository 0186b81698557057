package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.protocol.BackupCommand;
import java.util.List;

/**
 * The reply to {@link BackupCommand.Load}, from one replica or for all of them.
 *
 * @param stored the offset at which the sender continues
 * @param size exists once a segment that is not compacted is complete, and is null if it is unknown
 */
public record LoadReply(
        long stored, List<SavedSegment.Holder> holders, NullableKey<SavedSegment.Size> size)
        implements JsonDocument {}
