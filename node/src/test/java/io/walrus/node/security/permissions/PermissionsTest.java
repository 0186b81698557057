package io.walrus.node.security.permissions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.Policies;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.protocol.TransactionalProducer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Sends every native verb, Kafka API and HTTP route to a node: without a login, as another team,
 * with each needed right denied in turn, and finally with exactly the needed rights.
 *
 * <p>The {@linkplain Row rows} of the three tables form one session, so fix the first failure
 * first. The names of the first team start with {@code hr.}, and its entries contain {@code
 * salary}. The other team owns all names that start with {@code shop.}.
 */
@Tag("slow")
final class PermissionsTest {
    private static final String OWNER = "hr.user";
    private static final String OTHER = "shop.user";
    private static final Pattern OWNED_NAME = Pattern.compile("hr\\.[a-z]+");
    private static final Pattern CAPTURE = Pattern.compile("\\(\\?<(\\w+)>");
    private static final Pattern VARIABLE = Pattern.compile("\\$(\\w+)");
    private static final String SALARY_IN_BASE64 = "c2FsYXJ5";

    @RegisterExtension
    static final KafkaCluster NODES = KafkaCluster.nodes(1).with(draft -> draft.httpPort = 0);

    private final Map<String, String> variables = new HashMap<>();
    private List<Acl> granted = List.of();

    /** The Kafka port waits before it closes a connection, so requests without a login overlap. */
    private final ExecutorService pool = Executors.newFixedThreadPool(16);

    private final List<Future<?>> withoutLogin = new ArrayList<>();

    @TestFactory
    Stream<DynamicTest> everyRequestNeedsExactlyItsRights() throws IOException {
        Policies.createUser(NODES.node(1), OWNER, Endpoint.PASSWORD);
        variables.put("token", Policies.createUser(NODES.node(1), OTHER, Endpoint.PASSWORD));
        variables.put("randomId", TransactionalProducer.anonymousId());
        List<Acl> ofOther = Row.aclsOf(OTHER, "all:topic:shop.* all:group:shop.* all:id:shop.*");
        Policies.apply(NODES.node(1), ChangeAccess.ofAcls(ofOther, List.of()));

        var verbs = new NativeEndpoint(NODES.node(1).clientPort());
        var http = new HttpEndpoint(NODES.node(1).httpPort());
        List<Endpoint> endpoints = List.of(verbs, new KafkaEndpoint(NODES), http);
        var rows = new ArrayList<Row>();
        for (String table : List.of("native.txt", "kafka.txt", "http.txt")) {
            rows.addAll(Row.readAll(table));
        }
        var tests = new ArrayList<DynamicTest>();
        tests.add(dynamicTest("every route has a row", () -> assertComplete(endpoints, rows)));
        for (Row row : rows) {
            Endpoint endpoint =
                    endpoints.stream()
                            .filter(one -> one.accepts(row.request()))
                            .findFirst()
                            .orElseThrow();
            tests.add(dynamicTest(row.request(), () -> check(endpoint, row)));
        }
        tests.add(
                dynamicTest(
                        "without a login",
                        () -> assertAll(withoutLogin.stream().map(check -> check::get))));
        return tests.stream().onClose(verbs::close).onClose(pool::shutdownNow);
    }

    private static void assertComplete(List<Endpoint> endpoints, List<Row> rows) {
        var missing = new ArrayList<String>();
        for (Endpoint endpoint : endpoints) {
            List<String> covered =
                    rows.stream()
                            .map(Row::request)
                            .filter(endpoint::accepts)
                            .flatMap(request -> endpoint.versionsOf(request).stream())
                            .map(endpoint::routeOf)
                            .toList();
            assertThat(endpoint.routes()).isNotEmpty();
            endpoint.routes().stream()
                    .filter(route -> !covered.contains(route))
                    .forEach(missing::add);
        }
        assertThat(missing).as("routes without a row").isEmpty();
    }

    private void check(Endpoint endpoint, Row row) throws IOException {
        List<String> versions = endpoint.versionsOf(withVariables(row.request()));
        List<Acl> needs = row.needs(OWNER);
        String refusal =
                endpoint.forbidden(needs.isEmpty() ? Resource.CLUSTER : needs.get(0).resource());
        for (String request : versions) {
            checkWithoutLogin(endpoint, row, request);
            assertLearnsNothing(
                    endpoint,
                    OTHER,
                    request,
                    row.otherReply().isEmpty() ? refusal : row.otherReply());
        }
        for (Acl need : needs) {
            assertNecessary(endpoint, row, versions, need);
        }
        grant(
                row.isForNodes()
                        ? Row.aclsOf(OWNER, "all:cluster all:topic:* all:group:* all:id:*")
                        : needs);
        // A change cannot be repeated, so only its newest version is carried out.
        String newest = versions.get(versions.size() - 1);
        String reply = ask(endpoint, OWNER, newest);
        Matcher found = pattern(row.reply()).matcher(reply);
        assertThat(found.find())
                .withFailMessage(
                        "%s with %s: expected %s, got %s", newest, row.rights(), row.reply(), reply)
                .isTrue();
        CAPTURE.matcher(row.reply())
                .results()
                .forEach(name -> variables.put(name.group(1), found.group(name.group(1))));
    }

    private void checkWithoutLogin(Endpoint endpoint, Row row, String request) {
        String expected = row.isPublic() ? row.reply() : endpoint.unauthenticated();
        withoutLogin.add(
                pool.submit(
                        () -> {
                            assertLearnsNothing(endpoint, Endpoint.NO_LOGIN, request, expected);
                            return null;
                        }));
    }

    /** A reply may repeat the names in its request. */
    private static void assertLearnsNothing(
            Endpoint endpoint, String user, String request, String expected) throws IOException {
        String reply = ask(endpoint, user, request);
        for (Matcher name = OWNED_NAME.matcher(request); name.find(); ) {
            reply = reply.replace(name.group(), "NAME");
        }
        assertThat(reply)
                .as("%s as '%s'", request, user)
                .containsPattern(pattern(expected))
                .doesNotContain("hr.", "salary", SALARY_IN_BASE64);
    }

    /** Denies one operation, and allows all others on its type of resource. */
    private void assertNecessary(Endpoint endpoint, Row row, List<String> versions, Acl need)
            throws IOException {
        var acls = new ArrayList<>(row.needs(OWNER));
        String names = need.resource() == Resource.CLUSTER ? Acl.CLUSTER_NAME : Acl.WILDCARD;
        acls.add(Acl.allow(OWNER, Operation.ALL, need.resource(), names));
        acls.add(need.denied());
        grant(acls);
        for (String request : versions) {
            var reply =
                    assertThat(ask(endpoint, OWNER, request))
                            .as("%s with %s", request, need.denied());
            if (row.otherReply().isEmpty()) {
                reply.containsPattern(endpoint.forbidden(need.resource()));
            } else {
                reply.doesNotContainPattern(pattern(row.reply()));
            }
        }
    }

    private void grant(List<Acl> acls) {
        if (!acls.equals(granted)) {
            Policies.apply(NODES.node(1), ChangeAccess.ofAcls(acls, granted));
            granted = acls;
        }
    }

    private static String ask(Endpoint endpoint, String user, String request) throws IOException {
        String reply = endpoint.send(user, request);
        return endpoint.isRetriable(reply)
                ? await(request)
                        .pollInSameThread()
                        .until(
                                () -> endpoint.send(user, request),
                                next -> !endpoint.isRetriable(next))
                : reply;
    }

    private String withVariables(String request) {
        return VARIABLE.matcher(request).replaceAll(name -> valueOf(name.group(1)));
    }

    private String valueOf(String variable) {
        return Matcher.quoteReplacement(
                Objects.requireNonNull(
                        variables.get(variable), "no earlier row has set " + variable));
    }

    private static Pattern pattern(String regex) {
        return Pattern.compile(regex, Pattern.DOTALL);
    }
}
