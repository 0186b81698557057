package io.walrus.metadata;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The latest claims of a cluster on its objects. A claim is a numbered random token, which the
 * cluster first commits and then writes to the store. A copy of the cluster has the same name, but
 * lacks the claims that the original has made since.
 *
 * @param number the number of the latest claim, or 0 if there is none
 * @param tokens the tokens of the last few claims, oldest first
 * @param addresses the Raft address of each member at the latest claim
 * @param deletesFrom the number of the claim before which the cluster deletes nothing
 */
public record StoreClaims(
        long number, List<String> tokens, SortedMap<Integer, String> addresses, long deletesFrom) {

    /** The state before the first claim. */
    public static final StoreClaims NONE =
            new StoreClaims(0, List.of(), Collections.emptySortedMap(), 0);

    private static final int TOKENS_MAX = 16;

    /**
     * A cluster that has moved may be a copy whose original is stopped. This many claims take about
     * three days, in which the original can return and object.
     */
    private static final int CLAIMS_AFTER_A_MOVE = 8_640;

    public StoreClaims {
        tokens = List.copyOf(tokens);
        addresses = ClusterMetadata.shared(addresses);
    }

    /** Returns whether most of the members of the latest claim are now at other addresses. */
    public boolean haveMoved(Collection<NodeMetadata> members) {
        List<NodeMetadata> known =
                members.stream().filter(node -> addresses.containsKey(node.id())).toList();
        long moved =
                known.stream()
                        .filter(node -> !node.raftAddress().equals(addresses.get(node.id())))
                        .count();
        return moved > known.size() / 2;
    }

    /** Stands in for a claim from the time when the members joined. */
    static StoreClaims asJoined(Collection<NodeMetadata> members) {
        return new StoreClaims(0, List.of(), byId(members, NodeMetadata::raftName), 0);
    }

    StoreClaims renewed(String token, Collection<NodeMetadata> members) {
        return new StoreClaims(
                number + 1,
                Stream.concat(tokens.stream(), Stream.of(token))
                        .skip(Math.max(0, tokens.size() + 1 - TOKENS_MAX))
                        .toList(),
                byId(members, NodeMetadata::raftAddress),
                haveMoved(members) ? number + CLAIMS_AFTER_A_MOVE : deletesFrom);
    }

    private static SortedMap<Integer, String> byId(
            Collection<NodeMetadata> members, Function<NodeMetadata, String> address) {
        return new TreeMap<>(members.stream().collect(Collectors.toMap(NodeMetadata::id, address)));
    }
}
