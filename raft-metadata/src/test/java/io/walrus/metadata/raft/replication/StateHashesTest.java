package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.Acl;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StateHashesTest {
    @ParameterizedTest
    @CsvSource({"0, 1000", "1500, 4000"})
    void largePolicyIsHashedLessOften(int aclCount, long firstDueVersion) {
        List<Acl> acls =
                IntStream.range(0, aclCount)
                        .mapToObj(
                                i ->
                                        Acl.allow(
                                                "u" + i,
                                                Acl.Operation.READ,
                                                Acl.Resource.TOPIC,
                                                "t"))
                        .toList();
        ClusterMetadata state =
                ClusterMetadata.EMPTY.apply(new MetadataCommand.FoundCluster("c", 1, 1)).next();
        state = state.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS)).next();
        state = state.apply(ChangeAccess.ofAcls(acls, List.of())).next();

        for (int i = 0; i < firstDueVersion && !StateHashes.isDue(state); i++) {
            state = state.apply(ChangeAccess.ofQuotas(List.of()).enforcing(i % 2 == 0)).next();
        }

        assertThat(state.version()).isEqualTo(firstDueVersion);
    }
}
