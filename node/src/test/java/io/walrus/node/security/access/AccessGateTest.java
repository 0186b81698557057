package io.walrus.node.security.access;

import static io.walrus.metadata.Acl.Operation.ALL;
import static io.walrus.metadata.Acl.Operation.READ;
import static io.walrus.metadata.Acl.Operation.WRITE;
import static io.walrus.metadata.Acl.Resource.GROUP;
import static io.walrus.metadata.Acl.Resource.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.options.LoginMethod;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The decisions for a user of the cluster. */
final class AccessGateTest {
    private static final NewToken TOKEN = NewToken.of("reader", List.of("*"), List.of(), List.of());
    private static final ScramVerifier VERIFIER =
            ScramVerifier.of(ScramVerifier.Mechanism.SHA_256, "secret");

    private Tokens tokens = Tokens.parse("{\"tokens\": [" + TOKEN.entry() + "]}");
    private AccessPolicy policy = AccessPolicy.NONE.with(password(VERIFIER));
    private boolean isLoaded = true;
    private long leaselessNanos;
    private final AccessControl control =
            new AccessControl(
                    () -> tokens,
                    () -> policy,
                    new AccessControl.Freshness(
                            () -> isLoaded, () -> leaselessNanos, Optional::empty),
                    () -> PeerSecurity.PROTECTED,
                    () -> LoginChecks.INLINE);
    private final RequestLogins logins = new RequestLogins(control, LoginMethod.DEFAULTS);
    private final AccessGate gate = logins.gateOf("127.0.0.1", "alice", "secret").join();

    @Test
    void denialOutranksEveryGrantAndEndsTheShortcuts() {
        use(
                acls(
                        "ALL:TOPIC:* ALL:TOPIC:pay.g.dead ALL:GROUP:* ALL:TRANSACTIONAL_ID:* ALL:CLUSTER:kafka-cluster"));
        List<String> requests =
                List.of(
                        "GET pay.g.dead",
                        "GROUPSET pay g 1 0 5 pay.g.dead",
                        "CATALOG 0",
                        "RESTORE {}",
                        "GIVEUP * 1",
                        "STATE __group.7.g");
        assertThat(requests).allMatch(request -> answer(request).isEmpty());

        policy =
                policy.with(
                        ChangeAccess.ofAcls(
                                List.of(Acl.allow("*", ALL, TOPIC, "pay.*").denied()), List.of()));

        assertThat(requests).allMatch(request -> answer(request).startsWith("FORBIDDEN"));
        assertThat(answer("GET pay.g.dead"))
                .contains("'alice'", "'read' on topic 'pay.g.dead'", "walrus acl check");
        assertThat(gate.visible()).accepts("pay").rejects("*");
    }

    @Test
    void rightsOnTheClusterCoverOnlyCreatingAndDeletingOrdinaryTopics() {
        use(acls("CREATE:CLUSTER:kafka-cluster DELETE:CLUSTER:kafka-cluster"));

        assertThat(List.of("REGISTER t", "DELETE t"))
                .allMatch(request -> answer(request).isEmpty());
        assertThat(
                        List.of(
                                "TRIM t 1",
                                "REGISTER __group.7.g",
                                "DELETE __group.7.g",
                                "DELETE __group.0.kafka-offsets@1"))
                .allMatch(request -> answer(request).startsWith("FORBIDDEN"));
    }

    @Test
    void topicThatMayNotBeDescribedCannotBeDeleted() {
        use(
                List.of(
                        Acl.allow("alice", ALL, TOPIC, "*"),
                        Acl.allow("alice", Operation.DESCRIBE, TOPIC, "t").denied()));

        assertThat(answer("DELETE t")).contains("'describe' on topic 't'");
        assertThat(gate.mayDeleteTopic("t")).isFalse();
    }

    @Test
    void rememberedDecisionsAreNotConfused() {
        use(acls("READ:TOPIC:1* WRITE:GROUP:2*"));
        for (int i = 0; i < 2_000; i++) {
            String name = Integer.toString(i / 2);
            assertThat(gate.may(READ, TOPIC, name)).isEqualTo(name.startsWith("1"));
            assertThat(gate.may(WRITE, GROUP, name)).isEqualTo(name.startsWith("2"));
        }
    }

    @Test
    void ruleForTheEmptyNameIsNotAWildcard() {
        use(List.of(Acl.allow("alice", READ, GROUP, "")));
        assertThat(gate.rights().mayAll(READ, GROUP)).isFalse();
    }

    @Test
    void nodeWithoutALeaseHonoursThePolicyForAMinute() {
        use(acls("READ:TOPIC:t"));
        leaselessNanos = TimeUnit.SECONDS.toNanos(59);
        assertThat(answer("GET t")).isEmpty();

        leaselessNanos = TimeUnit.SECONDS.toNanos(61);
        assertThat(answer("GET t")).startsWith("NO_LEADER");
        assertThat(logins.gateOf("127.0.0.1", "any", TOKEN.token()).join().outage()).isEmpty();

        tokens = Tokens.open();
        policy = AccessPolicy.NONE;
        assertThat(logins.gateOf("127.0.0.1", "", "").join().outage()).isEmpty();
    }

    @Test
    void startingNodeIsOpenOnlyWhileItKnowsOfNoRules() {
        isLoaded = false;
        assertThat(gate.outage()).isPresent();
        assertThat(logins.gateOf("127.0.0.1", "", TOKEN.token()).join().outage()).isEmpty();

        tokens = Tokens.open();
        AccessGate guest = logins.gateOf("127.0.0.1", "", "").join();
        assertThat(guest.outage()).isPresent();

        policy = AccessPolicy.NONE;
        assertThat(guest.outage()).isEmpty();
    }

    @Test
    void passwordIsCheckedOnceUntilItChanges() {
        assertThat(logins.gateOf("127.0.0.1", "alice", "secret").join()).isSameAs(gate);
        assertThat(logins.gateOf("127.0.0.2", "alice", "secret").join()).isNotSameAs(gate);
        assertThat(logins.gateOf("127.0.0.1", "alice", "next").join().isIntroduced()).isFalse();

        policy = policy.with(password(ScramVerifier.of(ScramVerifier.Mechanism.SHA_256, "next")));

        assertThat(logins.gateOf("127.0.0.1", "alice", "secret").join().isIntroduced()).isFalse();
        assertThat(logins.gateOf("127.0.0.1", "alice", "next").join().isIntroduced()).isTrue();
    }

    @Test
    void changingThePasswordEndsItsLogins() {
        use(acls("READ:TOPIC:t"));
        assertThat(answer("GET t")).isEmpty();

        policy = policy.with(password(ScramVerifier.of(ScramVerifier.Mechanism.SHA_256, "next")));

        assertThat(answer("GET t")).startsWith("UNAUTHORIZED");
    }

    @Test
    void manualListsEveryVerbThatNeedsARight() throws IOException {
        String page = ManualPage.at("node/docs/reference/permissions.md").text();
        assertThat(Verb.values())
                .filteredOn(
                        verb ->
                                verb.access() != Verb.Access.NODES
                                        && verb.access() != Verb.Access.TOKEN)
                .allMatch(verb -> page.contains("`" + verb + "`"));
    }

    private void use(List<Acl> acls) {
        policy = policy.with(ChangeAccess.ofAcls(acls, List.copyOf(policy.acls())));
    }

    private String answer(String request) {
        var command =
                (Command) new CommandParser().parse(Buffer.buffer(request), 0, request.length());
        return gate.refusal(command)
                .map(Reply.Err.class::cast)
                .map(err -> err.code() + " " + err.message())
                .orElse("");
    }

    private static List<Acl> acls(String rights) {
        return Stream.of(rights.split(" ", -1))
                .map(right -> right.split(":", -1))
                .map(
                        parts ->
                                Acl.allow(
                                        "alice",
                                        Operation.valueOf(parts[0]),
                                        Resource.valueOf(parts[1]),
                                        parts[2]))
                .toList();
    }

    private static ChangeAccess password(ScramVerifier verifier) {
        return ChangeAccess.ofCredentials(
                List.of(
                        new ChangeAccess.Credential(
                                "alice", "SCRAM-SHA-256", Optional.of(verifier.text()))));
    }
}
