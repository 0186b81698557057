package io.walrus.node.adapter.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.node.Policies;
import io.walrus.node.adapter.kafka.KafkaCluster;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Manages ACLs, users and quotas with Kafka's admin client, which spreads its requests over the
 * nodes.
 */
@Tag("slow")
class AccessApisTest {
    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(2);

    private static final String RATE = AccessPolicy.PRODUCE_RATE;

    private final Admin admin = CLUSTER.admin();

    @AfterEach
    void removeAcls() {
        Policies.remove(CLUSTER.node(1), policy().acls().toArray(Acl[]::new));
    }

    @Test
    void filtersSelectTheAclsToDescribeAndDelete() throws Exception {
        var literal = onTopic("orders", PatternType.LITERAL, "User:a");
        var prefix = onTopic("ord", PatternType.PREFIXED, "User:b");
        var wildcard = onTopic("*", PatternType.LITERAL, "User:*");
        var other = onTopic("ord", PatternType.LITERAL, "User:a");
        admin.createAcls(List.of(literal, prefix, wildcard, other)).all().get();
        admin.createAcls(List.of(literal)).all().get();
        var applying =
                new AclBindingFilter(
                        new ResourcePatternFilter(ResourceType.TOPIC, "orders", PatternType.MATCH),
                        AccessControlEntryFilter.ANY);

        assertThat(admin.describeAcls(applying).values().get())
                .containsExactlyInAnyOrder(literal, prefix, wildcard);
        assertThat(admin.describeAcls(prefix.toFilter()).values().get()).containsExactly(prefix);
        assertThat(admin.deleteAcls(List.of(applying, prefix.toFilter())).all().get())
                .containsExactlyInAnyOrder(literal, prefix, prefix, wildcard);
        assertThat(policy().acls())
                .containsExactly(Acl.allow("a", Acl.Operation.READ, Acl.Resource.TOPIC, "ord"));
    }

    @Test
    void filterFindsAnAddressInTheSpellingThatCreatedIt() throws Exception {
        var acl =
                new AclBinding(
                        new ResourcePattern(ResourceType.GROUP, "g", PatternType.LITERAL),
                        new AccessControlEntry(
                                "User:a", "::1", AclOperation.READ, AclPermissionType.ALLOW));
        admin.createAcls(List.of(acl)).all().get();

        assertThat(admin.describeAcls(acl.toFilter()).values().get()).hasSize(1);
        assertThat(admin.deleteAcls(List.of(acl.toFilter())).all().get()).hasSize(1);
    }

    @Test
    void invalidAclFailsAlone() throws Exception {
        var valid = CreateAclsRequest.aclCreation(onTopic("t", PatternType.LITERAL, "User:a"));
        var creations =
                List.of(
                        valid.duplicate().setResourceName(""),
                        valid,
                        valid.duplicate().setPrincipal("a"),
                        valid.duplicate().setPrincipal("a".repeat(Short.MAX_VALUE)),
                        valid.duplicate().setResourceType(ResourceType.CLUSTER.code()),
                        valid.duplicate().setOperation((byte) 99),
                        valid.duplicate().setOperation(AclOperation.ANY.code()));

        var reply =
                CLUSTER.connect(2)
                        .call(
                                new CreateAclsRequestData().setCreations(creations),
                                1,
                                CreateAclsResponseData.class);

        assertThat(reply.results())
                .extracting(result -> Errors.forCode(result.errorCode()))
                .isEqualTo(
                        creations.stream()
                                .map(
                                        one ->
                                                one.equals(valid)
                                                        ? Errors.NONE
                                                        : Errors.INVALID_REQUEST)
                                .toList());
        assertThat(policy().acls()).hasSize(1);
    }

    @Test
    void requestMayExceedOneMetadataCommand() throws Exception {
        var many =
                IntStream.range(0, 600)
                        .mapToObj(
                                n ->
                                        onTopic(
                                                "t".repeat(1000) + n,
                                                PatternType.LITERAL,
                                                "User:" + "u".repeat(1000)))
                        .toList();

        admin.createAcls(many).all().get();

        // The first request has too many matches, and the second needs too many comparisons.
        var any = DeleteAclsRequest.deleteAclsFilter(AclBindingFilter.ANY);
        for (var filters :
                List.of(
                        Collections.nCopies(100, any),
                        Collections.nCopies(9000, any.duplicate().setHostFilter("none")))) {
            var reply =
                    CLUSTER.connect(1)
                            .call(
                                    new DeleteAclsRequestData().setFilters(filters),
                                    3,
                                    DeleteAclsResponseData.class);
            assertThat(reply.filterResults().get(0).errorMessage()).endsWith("split the request");
        }
        assertThat(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get()).hasSize(600);
        assertThat(policy().acls()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CREATE", "DESCRIBE", "ALTER", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"})
    void eachApiNeedsItsOperationOnTheCluster(Acl.Operation granted) throws Exception {
        Acl grant = Acl.allow("*", granted, Acl.Resource.CLUSTER, Acl.CLUSTER_NAME);
        Policies.add(CLUSTER.node(1), grant);
        var acl = onTopic("t", PatternType.LITERAL, "User:a");
        Map<KafkaFuture<?>, Acl.Operation> needs =
                Map.of(
                        admin.describeAcls(AclBindingFilter.ANY).values(), Acl.Operation.DESCRIBE,
                        admin.describeUserScramCredentials().all(), Acl.Operation.DESCRIBE,
                        admin.createAcls(List.of(acl)).all(), Acl.Operation.ALTER,
                        admin.deleteAcls(List.of(acl.toFilter())).all(), Acl.Operation.ALTER,
                        alterUsers(password("new", 4096)), Acl.Operation.ALTER,
                        admin.describeClientQuotas(ClientQuotaFilter.all()).entities(),
                                Acl.Operation.DESCRIBE_CONFIGS,
                        setQuota(entity("user", "none"), RATE, null), Acl.Operation.ALTER_CONFIGS);

        for (var call : needs.entrySet()) {
            if (grant.covers(call.getValue())) {
                call.getKey().get();
            } else {
                assertFails(call.getKey(), Errors.CLUSTER_AUTHORIZATION_FAILED);
            }
        }
    }

    @Test
    void userLogsInUntilItsPasswordIsDeleted() throws Exception {
        Object[] login = {
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "SCRAM-SHA-512",
            "sasl.jaas.config",
            ScramLoginModule.class.getName() + " required username=alice password=secret;"
        };
        var deletion = new UserScramCredentialDeletion("alice", ScramMechanism.SCRAM_SHA_512);

        alterUsers(password("alice", 8192)).get();

        assertThat(policy().isEnforced()).isFalse();
        assertThat(
                        admin.describeUserScramCredentials()
                                .description("alice")
                                .get()
                                .credentialInfos())
                .containsExactly(new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192));
        assertFails(
                CLUSTER.admin(login).describeAcls(AclBindingFilter.ANY).values(),
                Errors.CLUSTER_AUTHORIZATION_FAILED);

        alterUsers(deletion).get();

        assertThat(policy().users()).doesNotContainKey("alice");
        assertFails(CLUSTER.admin(login).listTopics().names(), Errors.SASL_AUTHENTICATION_FAILED);
        assertFails(alterUsers(deletion), Errors.RESOURCE_NOT_FOUND);
    }

    @Test
    void invalidPasswordFailsOnlyItsUser() {
        var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        for (var invalid :
                List.of(
                        password("bad", 4095),
                        password("bad", 16385),
                        password("token:bad", 4096),
                        password("ANONYMOUS", 4096),
                        new UserScramCredentialUpsertion("bad", info, new byte[1], new byte[65]))) {
            assertFails(
                    alterUsers(invalid, password("good", 4096)), Errors.UNACCEPTABLE_CREDENTIAL);
        }
        assertFails(
                alterUsers(password("bad", 4096), password("bad", 4097)),
                Errors.DUPLICATE_RESOURCE);

        assertThat(policy().users())
                .containsKey("good")
                .doesNotContainKeys("bad", "token:bad", "ANONYMOUS");
    }

    @Test
    void filtersSelectTheQuotasOfUsersAndClientIds() throws Exception {
        var user = entity("user", "oidc:a");
        var anyUser = entity("user", null);
        var client = entity("client-id", "x:%3A");
        var anyClient = entity("client-id", null);
        var both = new ClientQuotaEntity(Map.of("user", "oidc:a", "client-id", "x:%3A"));
        var all = List.of(user, anyUser, client, anyClient, both);
        for (var entity : all) {
            setQuota(entity, RATE, 1000.0).get();
        }
        var named = List.of(ClientQuotaFilterComponent.ofEntity("user", "oidc:a"));

        assertThat(quotas(ClientQuotaFilter.all())).containsOnlyKeys(all);
        assertThat(quotas(ClientQuotaFilter.contains(named))).containsOnlyKeys(user, both);
        assertThat(quotas(ClientQuotaFilter.containsOnly(named)))
                .isEqualTo(Map.of(user, Map.of(RATE, 1000.0)));
        assertThat(quotasWith(ClientQuotaFilterComponent.ofDefaultEntity("user")))
                .containsOnly(anyUser);
        assertThat(quotasWith(ClientQuotaFilterComponent.ofEntityType("client-id")))
                .containsOnly(client, anyClient, both);
        assertThat(quotasWith(ClientQuotaFilterComponent.ofEntityType("ip"))).isEmpty();
        assertThat(policy().quotas()).containsKeys("oidc:a", AccessPolicy.DEFAULT_USER);

        for (var entity : all) {
            setQuota(entity, RATE, null).get();
        }
        assertThat(policy().quotas()).isEmpty();
    }

    @Test
    void quotaIsNotStoredIfItIsInvalidOrOnlyValidated() throws Exception {
        var user = entity("user", "a");
        for (double limit : new double[] {0, -1, 1.5, Double.NaN, Double.POSITIVE_INFINITY}) {
            assertFails(setQuota(user, RATE, limit), Errors.INVALID_REQUEST);
        }
        for (var entity :
                List.of(
                        entity("ip", null),
                        entity("client-id", "x".repeat(256)),
                        entity("user", ""),
                        entity("user", "client-id:a"))) {
            assertFails(setQuota(entity, RATE, 1.0), Errors.INVALID_REQUEST);
        }
        assertFails(setQuota(user, "request_percentage", 50.0), Errors.INVALID_REQUEST);
        admin.alterClientQuotas(
                        alteration(user, RATE, 1.0),
                        new AlterClientQuotasOptions().validateOnly(true))
                .all()
                .get();

        assertThat(policy().quotas()).isEmpty();
    }

    @Test
    void quotaOfAClientIdThrottlesOnlyThatClient() throws Exception {
        admin.createTopics(List.of(new NewTopic("paced", 1, (short) 1))).all().get();
        setQuota(entity("client-id", "slow"), RATE, 1.0).get();
        assertThat(policy().quotas()).hasSize(1);

        for (String id : List.of("other", "slow")) {
            var producer = CLUSTER.producer("client.id", id);
            producer.send(new ProducerRecord<>("paced", "x".repeat(1000))).get();

            var pause =
                    new MetricName(
                            "produce-throttle-time-max",
                            "producer-metrics",
                            "",
                            Map.of("client-id", id));
            double millis =
                    (double) Objects.requireNonNull(producer.metrics().get(pause)).metricValue();
            assertThat(millis > 60_000).as(id).isEqualTo(id.equals("slow"));
        }
        setQuota(entity("client-id", "slow"), RATE, null).get();
    }

    /** Returns the policy once both nodes have it. */
    private static AccessPolicy policy() {
        Policies.caughtUp(CLUSTER.node(2));
        return Policies.caughtUp(CLUSTER.node(1));
    }

    private static AclBinding onTopic(String name, PatternType pattern, String principal) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, name, pattern),
                new AccessControlEntry(principal, "*", AclOperation.READ, AclPermissionType.ALLOW));
    }

    private static UserScramCredentialUpsertion password(String user, int iterations) {
        return new UserScramCredentialUpsertion(
                user, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, iterations), "secret");
    }

    private KafkaFuture<Void> alterUsers(UserScramCredentialAlteration... alterations) {
        return admin.alterUserScramCredentials(List.of(alterations)).all();
    }

    private static ClientQuotaEntity entity(String type, @Nullable String name) {
        return new ClientQuotaEntity(Collections.singletonMap(type, name));
    }

    private static List<ClientQuotaAlteration> alteration(
            ClientQuotaEntity entity, String name, @Nullable Double limit) {
        return List.of(
                new ClientQuotaAlteration(
                        entity, List.of(new ClientQuotaAlteration.Op(name, limit))));
    }

    private KafkaFuture<Void> setQuota(
            ClientQuotaEntity entity, String name, @Nullable Double limit) {
        return admin.alterClientQuotas(alteration(entity, name, limit)).all();
    }

    private Map<ClientQuotaEntity, Map<String, Double>> quotas(ClientQuotaFilter filter)
            throws Exception {
        return admin.describeClientQuotas(filter).entities().get();
    }

    private Set<ClientQuotaEntity> quotasWith(ClientQuotaFilterComponent component)
            throws Exception {
        return quotas(ClientQuotaFilter.contains(List.of(component))).keySet();
    }

    private static void assertFails(KafkaFuture<?> call, Errors error) {
        assertThatThrownBy(call::get).hasCauseInstanceOf(error.exception().getClass());
    }
}
