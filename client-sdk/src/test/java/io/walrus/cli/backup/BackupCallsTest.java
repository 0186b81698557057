package io.walrus.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The connection of a backup. */
final class BackupCallsTest extends CliAtServer {

    @Test
    void entriesAfterAHoleAreNotRenumbered() {
        useServer(
                request -> new Reply.Batch(1, 5, List.of(Buffer.buffer("3"), Buffer.buffer("4"))));
        String snapshot =
                """
                {"name":"t","id":1,"partitions":1,"base_offset":0,"removed_counts":[],
                 "settings":{"reads":"as-node","replicas":0,"configs":{}},
                 "cursor":{"segment":1,"offset":0},"named_cursors":{},
                 "segments":[{"number":1,"epoch":1,"count":5}]}""";
        var part =
                new BackupManifest.Part(
                        BackupCalls.read(new Reply.Json(snapshot), SavedPartition.class),
                        new TreeMap<>());
        try (var first =
                        new ServerConnection(
                                new WalrusClientOptions().setAddresses(server.address()));
                var calls = new BackupCalls(first, first.frameLimit())) {
            var source = new BackupSource(calls);

            SavedSegment segment = part.segments().get(0);
            assertThat(source.readSome(part, segment, 3, 1)).contains(List.of(Buffer.buffer("3")));
            assertThatThrownBy(() -> source.readSome(part, segment, 2, 3))
                    .hasMessageContaining("of t from 1:2, but the node sent them from 1:3");
        }
    }

    @Test
    void connectionThatIsLostBetweenRequestsIsAnInterruption() {
        useServer(request -> new Reply.Json("{}"));
        try (var first =
                        new ServerConnection(
                                new WalrusClientOptions().setAddresses(server.address()));
                var calls = new BackupCalls(first, first.frameLimit())) {
            calls.call(new BackupCommand.Catalog(0));
            assertThat(calls.wasInterrupted()).isFalse();

            server.close();

            await().until(calls::wasInterrupted);
        }
    }
}
