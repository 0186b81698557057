package io.walrus.metadata.raft.storage;

import static io.walrus.testing.Syncs.syncedBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class VoteSyncsTest {
    @Test
    void laterVotesTakeOneSync(@TempDir Path dir) throws IOException {
        FileVoteStorage votes = open(dir);
        votes.setTermAndVotedFor(1, new PeerId("a-long-name", 6001));

        assertThat(syncedBy(dir, () -> votes.setTermAndVotedFor(2, PeerId.emptyPeer())))
                .containsExactly(dir.resolve("vote"));
        assertThat(open(dir).getTerm()).isEqualTo(2);
    }

    @Test
    void newProcessAssumesThatNothingWasSynced(@TempDir Path dir) throws IOException {
        open(dir).setTerm(1);

        assertThat(syncedBy(dir, () -> open(dir).setTerm(2)))
                .containsExactly(dir.resolve("vote"), dir.resolve("vote.new"), dir);
    }

    private static FileVoteStorage open(Path dir) {
        var votes = new FileVoteStorage(dir.resolve("vote"), failure -> {});
        assertThat(votes.init(new RaftMetaStorageOptions())).isTrue();
        return votes;
    }
}
