package io.walrus.metadata;

import static io.walrus.metadata.GoldenCommands.applied;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ChangeAccess.Credential;
import io.walrus.metadata.ChangeAccess.Quota;
import io.walrus.metadata.codec.MetadataCodec;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/** The users, ACLs and quotas in the replicated state. */
final class ChangeAccessTest {
    private static final Acl READS =
            Acl.allow("alice", Acl.Operation.READ, Acl.Resource.TOPIC, "shop*");
    private static final Credential SHORT =
            new Credential("alice", "SCRAM-SHA-256", Optional.of("secret-1"), Optional.of(false));
    private static final Credential LONG =
            new Credential("alice", "SCRAM-SHA-512", Optional.of("secret-2"), Optional.of(false));
    private static final Quota QUOTA =
            new Quota("", AccessPolicy.PRODUCE_RATE, Optional.of(1.25e7));
    private static final ChangeAccess SET_UP =
            new ChangeAccess(
                    List.of(READS, READS.denied()),
                    List.of(),
                    List.of(SHORT, LONG),
                    List.of(QUOTA),
                    Optional.of(true));
    private static final ChangeAccess UNDO =
            new ChangeAccess(
                    List.of(),
                    SET_UP.added(),
                    List.of(removed(SHORT), removed(LONG)),
                    List.of(new Quota("", QUOTA.name(), Optional.empty())),
                    Optional.of(false));
    private static final ClusterMetadata START =
            applied(
                    applied(ClusterMetadata.EMPTY, new MetadataCommand.FoundCluster("c", 1, 1)),
                    new MetadataCommand.UseFeatureLevel(FeatureLevel.SAFEGUARDS));

    private final MetadataCodec codec = new MetadataCodec();

    @Test
    void commandsAndStateKeepTheirFormat() throws IOException {
        assertThat(SET_UP.featureLevel()).isEqualTo(10);
        GoldenCommands.assertMatch("access-level-10.jsonl", START, List.of(UNDO, SET_UP));
    }

    @Test
    void stateWithoutAPolicyHasTheBytesOfTheLastRelease() throws IOException {
        try (var in =
                new GZIPInputStream(
                        getClass().getResourceAsStream("/format-1/state-0.3.0.json.gz"))) {
            byte[] released = in.readAllBytes();
            ClusterMetadata emptied =
                    codec.decodeState(released)
                            .withAccess(AccessPolicy.NONE.with(SET_UP).with(UNDO));
            assertThat(codec.encodeState(emptied)).isEqualTo(released);
        }
    }

    @Test
    void hashDependsOnThePolicyButNotOnItsHistory() {
        ClusterMetadata state = applied(START, SET_UP);
        var reversed =
                new ChangeAccess(
                        List.of(READS.denied(), READS),
                        List.of(),
                        List.of(LONG, SHORT),
                        List.of(QUOTA),
                        Optional.of(true));
        assertThat(codec.hash(state))
                .isEqualTo(codec.hash(applied(START, reversed)))
                .isEqualTo(codec.hash(codec.decodeState(codec.encodeState(state))))
                .isNotEqualTo(codec.hash(applied(START, SET_UP.enforcing(false))));
    }

    @Test
    void repeatedChangeChangesNothing() {
        assertThat(applied(START, SET_UP).apply(SET_UP).outcome())
                .isInstanceOfSatisfying(
                        Outcome.Applied.class, again -> assertThat(again.changed()).isFalse());
    }

    @Test
    void userIsNeitherCreatedTwiceNorRevivedByANewPassword() {
        ClusterMetadata created = applied(START, SET_UP);

        assertThat(created.apply(otherPassword(false)).outcome())
                .isInstanceOf(Outcome.Refused.class);
        assertThat(created.apply(otherPassword(true)).outcome())
                .isInstanceOf(Outcome.Applied.class);
        assertThat(applied(created, UNDO).apply(otherPassword(true)).outcome())
                .isInstanceOf(Outcome.Refused.class);
    }

    private static ChangeAccess otherPassword(boolean userExists) {
        return ChangeAccess.ofCredentials(
                List.of(
                        new Credential(
                                "alice",
                                SHORT.mechanism(),
                                Optional.of("other"),
                                Optional.of(userExists))));
    }

    @Test
    void textHasNoVerifier() {
        assertThat(SET_UP + " " + applied(START, SET_UP)).doesNotContain("secret");
    }

    @Test
    void changeBeyondALimitIsRefusedWhole() {
        checkLimit(
                AccessPolicy.ACLS_MAX,
                names ->
                        ChangeAccess.ofAcls(
                                names.map(
                                                name ->
                                                        Acl.allow(
                                                                name,
                                                                READS.operation(),
                                                                READS.resource(),
                                                                "t"))
                                        .toList(),
                                List.of()));
        checkLimit(
                AccessPolicy.USERS_MAX,
                names ->
                        ChangeAccess.ofCredentials(
                                names.map(
                                                name ->
                                                        new Credential(
                                                                name,
                                                                SHORT.mechanism(),
                                                                SHORT.verifier()))
                                        .toList()));
        checkLimit(
                AccessPolicy.USERS_MAX,
                names ->
                        ChangeAccess.ofQuotas(
                                names.map(name -> new Quota(name, QUOTA.name(), QUOTA.limit()))
                                        .toList()));
    }

    private static void checkLimit(int max, Function<Stream<String>, ChangeAccess> adding) {
        ClusterMetadata full =
                applied(START, adding.apply(IntStream.range(0, max).mapToObj(i -> "u" + i)));
        ClusterMetadata.Transition beyond =
                full.apply(adding.apply(Stream.of("another")).enforcing(true));
        assertThat(beyond.outcome()).isInstanceOf(Outcome.Refused.class);
        assertThat(beyond.next().access()).isSameAs(full.access());
    }

    private static Credential removed(Credential credential) {
        return new Credential(credential.user(), credential.mechanism(), Optional.empty());
    }
}
