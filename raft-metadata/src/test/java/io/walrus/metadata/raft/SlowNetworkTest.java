package io.walrus.metadata.raft;

import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.Placement;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members that are slow to answer are not members that are gone. */
@Tag("slow")
final class SlowNetworkTest {
    @TempDir Path directory;

    @Test
    void membersThatTakeAThirdOfASecondToGreetFindEachOther() {
        try (Members members = new Members(directory)) {
            Network network = new Network(members.vertx);
            network.delay(80);
            network.start(members, 3, options -> options);
            Members.eventually(
                    () ->
                            Members.await(
                                            members.follower()
                                                    .propose(
                                                            new CreateTopic(
                                                                    "logs", Placement.single(1))))
                                    .isApplied());
            Members.eventually(
                    () -> members.leader().view().topics().keySet().equals(Set.of("logs")));
        }
    }
}
