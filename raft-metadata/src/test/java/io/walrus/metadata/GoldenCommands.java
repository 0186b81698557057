package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Compares commands, and then the state that they lead to, with the lines of a golden file. */
final class GoldenCommands {

    private GoldenCommands() {}

    static void assertMatch(String file, ClusterMetadata start, List<MetadataCommand> commands)
            throws IOException {
        var codec = new MetadataCodec();
        var lines = new ArrayList<String>();
        ClusterMetadata state = start;
        for (MetadataCommand command : commands) {
            var proposal = new Proposal(new ProposalId(1, "s1", lines.size() + 1), command);
            byte[] encoded = codec.encodeProposal(proposal);
            assertThat(codec.decodeProposal(encoded)).isEqualTo(proposal);
            lines.add(new String(encoded, StandardCharsets.UTF_8));
            state = applied(state, command);
        }
        assertThat(codec.decodeState(codec.encodeState(state))).isEqualTo(state);
        lines.add(new String(codec.encodeState(state), StandardCharsets.UTF_8));

        try (InputStream golden = GoldenCommands.class.getResourceAsStream("/format-1/" + file)) {
            assertThat(new String(golden.readAllBytes(), StandardCharsets.UTF_8).lines())
                    .containsExactlyElementsOf(lines);
        }
    }

    static ClusterMetadata applied(ClusterMetadata state, MetadataCommand command) {
        ClusterMetadata.Transition transition = state.apply(command);
        assertThat(transition.outcome()).isInstanceOf(Outcome.Applied.class);
        return transition.next();
    }
}
