package io.walrus.wal;

import io.walrus.wal.commit.CommitQueueOrderProofTest;
import io.walrus.wal.commit.PublishedEndProof;
import io.walrus.wal.commit.SyncRequestProof;
import io.walrus.wal.file.BufferedReadsProof;
import io.walrus.wal.file.SparseIndexProof;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every model that Lincheck checks, in one class and so in one process: before its first check
 * there it rewrites the JDK's classes, which takes longer than the check.
 */
@Tag("scale")
final class InterleavingsProofTest {

    @Test
    void readersSeeAnEntryOnceItIsPublishedAndNotBefore() throws NoSuchMethodException {
        PublishedEndProof.check();
    }

    @Test
    void whoeverWritesWhileASyncRunsHasOneOfHisOwn() throws NoSuchMethodException {
        SyncRequestProof.check();
    }

    @Test
    void whatIsPutForTheCommitterIsTakenOnceAndInOrder() {
        CommitQueueOrderProofTest.check();
    }

    @Test
    void readersOfATailGetTheBytesOfTheirFrame() throws NoSuchMethodException {
        BufferedReadsProof.check();
    }

    @Test
    void whatAReaderFindsInTheIndexWasAdded() {
        SparseIndexProof.check();
    }
}
