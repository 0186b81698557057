package io.walrus.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.security.access.AccessRules;
import io.walrus.node.security.access.Rights;
import io.walrus.node.security.access.Tokens;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the decisions for random sets of ACLs with those of Kafka's own authorizer. */
@Tag("slow")
class StandardAuthorizerTest {
    private static final int SEEDS = 300;
    private static final List<String> HOSTS = List.of("127.0.0.1", "127.0.0.2");
    private static final List<String> PRINCIPALS =
            List.of("User:alice", "User:ANONYMOUS", "User:*", "User:ali", "Group:alice", "Group:*");

    /** Most are prefixes of others, and the wildcard is special only as a whole literal. */
    private static final List<String> NAMES =
            List.of("a", "ab", "abc", "ac", "b", "A", "*", "a*", Acl.CLUSTER_NAME);

    /** Kafka skips wildcard rules for a longer name that begins with '*'. Walrus applies them. */
    private static final List<String> ASKED =
            NAMES.stream()
                    .flatMap(name -> Stream.of(name, name.equals("*") ? "z" : name + "z"))
                    .toList();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void randomRulesGiveKafkasDecisions(boolean isEnforced) throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed);
            Resource resource = oneOf(random, List.of(Resource.values()));
            List<Acl> acls = aclsAbout(resource, random);
            var rules =
                    new AccessRules(
                            Tokens.open(),
                            AccessPolicy.NONE.with(
                                    ChangeAccess.ofAcls(acls, List.of()).enforcing(isEnforced)));
            String host = oneOf(random, HOSTS);
            for (String user : List.of("alice", "ANONYMOUS")) {
                // An authenticated user is denied by default, even if logins are optional.
                try (var metrics = new Metrics();
                        var kafka =
                                authorizerOf(
                                        acls, !isEnforced && user.equals("ANONYMOUS"), metrics)) {
                    assertThat(
                                    differences(
                                            rules.rightsOf(Acl.USER_PREFIX + user, host),
                                            kafka,
                                            contextOf(user, host),
                                            resource))
                            .as(
                                    "seed %d: %s from %s on a %s, with %s",
                                    seed, user, host, resource, acls)
                            .isEmpty();
                }
            }
        }
    }

    private static List<String> differences(
            Rights rights, StandardAuthorizer kafka, RequestContext client, Resource resource) {
        var differences = new ArrayList<String>();
        ResourceType type = ResourceType.valueOf(resource.name());
        for (Operation operation : EnumSet.complementOf(EnumSet.of(Operation.ALL))) {
            AclOperation asked = AclOperation.valueOf(operation.name());
            boolean allowsSome = false;
            for (String name : ASKED) {
                var action =
                        new Action(
                                asked,
                                new ResourcePattern(type, name, PatternType.LITERAL),
                                1,
                                false,
                                false);
                boolean allows =
                        kafka.authorize(client, List.of(action))
                                .contains(AuthorizationResult.ALLOWED);
                allowsSome |= allows;
                if (rights.decide(operation, resource, name).isAllowed() != allows) {
                    differences.add(operation + " on " + name);
                }
                if (!allows && rights.mayAll(operation, resource)) {
                    differences.add(operation + " on all, although " + name + " is denied");
                }
            }
            // Kafka's search by type overlooks the rules that only imply an operation.
            boolean canBeImplied =
                    operation == Operation.DESCRIBE || operation == Operation.DESCRIBE_CONFIGS;
            boolean allowsAny =
                    canBeImplied
                            ? allowsSome
                            : kafka.authorizeByResourceType(client, asked, type)
                                    == AuthorizationResult.ALLOWED;
            if (rights.mayAny(operation, resource) != allowsAny) {
                differences.add(operation + " on any");
            }
        }
        return differences;
    }

    /** The rules share a few operations and mostly one type, so that they often conflict. */
    private static List<Acl> aclsAbout(Resource resource, Random random) {
        List<Operation> all = List.of(Operation.values());
        List<Operation> operations =
                List.of(Operation.ALL, oneOf(random, all), oneOf(random, all), oneOf(random, all));
        var acls = new TreeSet<Acl>();
        for (int left = random.nextInt(30); left > 0; left--) {
            acls.add(
                    new Acl(
                            oneOf(random, PRINCIPALS),
                            random.nextBoolean() ? Acl.WILDCARD : oneOf(random, HOSTS),
                            random.nextInt(5) > 0
                                    ? resource
                                    : oneOf(random, List.of(Resource.values())),
                            oneOf(random, List.of(Acl.Pattern.values())),
                            oneOf(random, NAMES),
                            oneOf(random, operations),
                            oneOf(random, List.of(Acl.Permission.values()))));
        }
        return List.copyOf(acls);
    }

    private static StandardAuthorizer authorizerOf(
            List<Acl> acls, boolean allowsByDefault, Metrics metrics) {
        var kafka = new StandardAuthorizer();
        kafka.configure(
                Map.of(
                        StandardAuthorizer.ALLOW_EVERYONE_IF_NO_ACL_IS_FOUND_CONFIG,
                        allowsByDefault));
        kafka.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
        for (Acl acl : acls) {
            kafka.addAcl(
                    new Uuid(1, kafka.aclCount()),
                    new StandardAcl(
                            ResourceType.valueOf(acl.resource().name()),
                            acl.name(),
                            PatternType.valueOf(acl.pattern().name()),
                            acl.principal(),
                            acl.host(),
                            AclOperation.valueOf(acl.operation().name()),
                            AclPermissionType.valueOf(acl.permission().name())));
        }
        kafka.completeInitialLoad();
        return kafka;
    }

    private static RequestContext contextOf(String user, String host) throws IOException {
        return new RequestContext(
                new RequestHeader(ApiKeys.METADATA, (short) 1, "", 0),
                "",
                InetAddress.getAllByName(host)[0],
                new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user),
                ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
    }

    private static <T> T oneOf(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
