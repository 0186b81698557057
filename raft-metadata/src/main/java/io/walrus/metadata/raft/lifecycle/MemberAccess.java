package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.transport.Hello;
import io.walrus.metadata.raft.transport.MemberPolicy;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides who may ask this member for what, by what the replicated state and earlier hellos say
 * about the caller.
 *
 * @param onMoved hears of a member that says hello from a new address, on any thread
 * @param onForeignMember hears of a member of another cluster, likewise
 */
record MemberAccess(
        Supplier<Hello.Self> identity,
        PublishedView published,
        KnownMembers members,
        Consumer<KnownMembers.Known> onMoved,
        Consumer<Hello> onForeignMember)
        implements MemberPolicy {

    @Override
    public Hello.Self self() {
        return identity.get();
    }

    @Override
    public Access accessOf(Hello hello) {
        Hello.Self self = self();
        if (self.clusterId().isEmpty()) {
            return Access.STRANGER;
        }
        boolean isSearching = hello.clusterId().isEmpty();
        if (!isSearching && !hello.clusterId().equals(self.clusterId())) {
            return Access.STRANGER;
        }
        boolean isNotFoundByOldMembers = !isSearching && !self.raftAddress().equals(self.address());
        if (hello.featureLevel() < published.view().featureLevel()
                || isNotFoundByOldMembers && hello.featureLevel() == FeatureLevel.FIRST) {
            return Access.TOO_OLD;
        }
        if (isSearching) {
            return Access.GUEST;
        }
        Optional<NodeMetadata> node = published.view().node(hello.nodeId());
        boolean isReplaced = node.isPresent() && !node.get().storeId().equals(hello.storeId());
        boolean isThere =
                members.claimOf(hello.storeId(), hello.boot(), hello.address())
                        == KnownMembers.Claim.KNOWN;
        return isReplaced || !isThere ? Access.GUEST : Access.MEMBER;
    }

    @Override
    public String addressOf(String raftName) {
        return members.addressOf(raftName);
    }

    @Override
    public void heard(Hello hello) {
        String own = self().clusterId();
        if (own.isEmpty() || !hello.clusterId().equals(own)) {
            return;
        }
        KnownMembers.Known said = KnownMembers.Known.of(hello);
        if (members.heard(said) == KnownMembers.Claim.MOVED) {
            onMoved.accept(said);
        }
    }

    @Override
    public void foreignMemberCalled(Hello foreignMember) {
        onForeignMember.accept(foreignMember);
    }
}
