package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import io.walrus.metadata.raft.replication.UnsureVoter.LogEnd;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The member is in term 5, and has applied entry 10 of term 3. */
class DivergenceCheckTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the same entry, 5, 3, 10, 5, true",
        "an earlier entry, 5, 2, 4, 3, true",
        "an entry that the leader has dropped, 5, 0, 12, 0, true",
        "a deposed leader, 4, 4, 10, 0, true",
        "a later term in its place, 5, 3, 9, 5, false",
        "a later term before it, 6, 4, 7, 0, false",
        "an earlier term in its place, 5, 2, 10, 0, false",
        "an earlier term after it, 5, 2, 12, 0, false"
    })
    void stopsOnlyIfTheLeaderLacksTheAppliedEntry(
            String what,
            long term,
            long previousTerm,
            long previousIndex,
            long entryTerm,
            boolean follows) {
        List<Throwable> failures = new ArrayList<>();
        var check =
                new DivergenceCheck(
                        () -> new LogEnd(3, 10), () -> 5, Path.of("metadata"), failures::add);
        AppendEntriesRequest.Builder append =
                AppendEntriesRequest.newBuilder()
                        .setTerm(term)
                        .setPrevLogTerm(previousTerm)
                        .setPrevLogIndex(previousIndex);
        if (entryTerm > 0) {
            append.addEntries(
                    EntryMeta.newBuilder().setTerm(entryTerm).setType(EntryType.ENTRY_TYPE_DATA));
        }

        assertThat(check.mayFollow(append.buildPartial())).isEqualTo(follows);
        assertThat(failures).hasSize(follows ? 0 : 1);
    }
}
