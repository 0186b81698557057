package io.walrus.metadata.raft.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.dns.AddressResolverOptions;
import io.walrus.metadata.raft.Members;
import io.walrus.metadata.raft.replication.MemberThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Calls between members whose host names lead to the wrong one. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
@Tag("slow")
final class SwappedAddressesTest {

    private static final int WAIT_MILLIS = 60_000;

    @TempDir private Path dir;

    private final MemberThreads threads = new MemberThreads(1);
    private final List<MemberPort> ports = new ArrayList<>();
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final Set<String> replaced = ConcurrentHashMap.newKeySet();
    private final List<String> voters = new CopyOnWriteArrayList<>();
    private Vertx vertx;
    private MemberPort caller;

    @BeforeEach
    void start() throws IOException {
        writeHosts("127.0.0.1 one.test\n127.0.0.2 two.test\n");
        var resolver = new AddressResolverOptions().setHostsPath(dir.resolve("hosts").toString());
        vertx = Vertx.vertx(new VertxOptions().setAddressResolverOptions(resolver));
        caller = member("caller");
        int port = Members.await(member("one").listen("127.0.0.1", 0).toCompletionStage());
        Members.await(member("two").listen("127.0.0.2", port).toCompletionStage());
        addresses.put("one", "one.test:" + port);
        addresses.put("two", "two.test:" + port);
    }

    @AfterEach
    void stop() throws InterruptedException {
        ports.forEach(port -> Members.await(port.close().toCompletionStage()));
        threads.close();
        Members.await(vertx.close().toCompletionStage());
    }

    @Test
    void connectionToTheWrongMemberIsClosedAndTheNameIsResolvedAgain() throws IOException {
        writeHosts("127.0.0.2 one.test\n127.0.0.1 two.test\n");
        assertThat(askForVote("one")).contains("expected member one, found node");
        assertThat(voters).isEmpty();

        writeHosts("127.0.0.1 one.test\n127.0.0.2 two.test\n");

        Members.eventually(() -> askForVote("one").equals("one votes"));
        assertThat(voters).containsOnly("one");
    }

    @Test
    void memberThatTookOverAnAddressKeepsItsConnection() {
        addresses.put("two", addresses.getOrDefault("one", ""));
        assertThat(askForVote("one")).isEqualTo("one votes");

        assertThat(askForVote("two")).contains("is no longer two, but one");

        assertThat(askForVote("one")).isEqualTo("one votes");
    }

    @Test
    void storeThatWasReplacedGetsNoMoreCallsOnAnOpenConnection() {
        assertThat(askForVote("one")).isEqualTo("one votes");

        replaced.add("one");

        assertThat(askForVote("one")).contains("store one");
        assertThat(voters).hasSize(1);
    }

    /** Returns the answer, or the reason why there is none. */
    private String askForVote(String member) {
        return caller.callMember(member, "vote", new byte[0], WAIT_MILLIS)
                .handle((answer, failure) -> failure == null ? answer.text() : failure.toString())
                .join();
    }

    private void writeHosts(String lines) throws IOException {
        Path next = Files.writeString(dir.resolve("hosts.new"), lines);
        Files.move(next, dir.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private MemberPort member(String name) {
        var port =
                new MemberPort(
                        vertx,
                        new Policy(new Hello.Self("cluster", ports.size() + 1, name, name)),
                        new PortSecurity("secret", Optional.empty()),
                        threads.owner().timer(),
                        threads.work(),
                        WAIT_MILLIS);
        port.handle(
                "vote",
                call -> {
                    voters.add(name);
                    call.reply("vote", (name + " votes").getBytes(UTF_8));
                });
        ports.add(port);
        return port;
    }

    private final class Policy implements MemberPolicy {
        private final Hello.Self self;

        Policy(Hello.Self self) {
            this.self = self;
        }

        @Override
        public Hello.Self self() {
            return self;
        }

        @Override
        public Access accessOf(Hello hello) {
            return replaced.contains(hello.storeId()) ? Access.GUEST : Access.MEMBER;
        }

        @Override
        public String addressOf(String raftName) {
            return addresses.getOrDefault(raftName, raftName);
        }

        @Override
        public void heard(Hello hello) {}

        @Override
        public void foreignMemberCalled(Hello foreignMember) {}
    }
}
