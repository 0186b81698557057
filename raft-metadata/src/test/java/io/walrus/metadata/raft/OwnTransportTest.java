package io.walrus.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.core.ReplicatorGroupImpl;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.core.DefaultRaftClientService;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.SPI;
import io.walrus.metadata.MetadataCommand.Barrier;
import java.io.File;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application that uses JRaft itself keeps its own transport next to a member. */
@Tag("slow")
class OwnTransportTest {

    @TempDir private Path dir;

    @Test
    void applicationWithoutATransportIsToldToAddOne() {
        assertThatThrownBy(() -> RaftRpcServerFactory.createRaftRpcServer(Application.ADDRESS))
                .hasMessageContaining("Add com.alipay.sofa:bolt");
    }

    /** JRaft chooses its factory once, so this needs a JVM of its own. */
    @Test
    void applicationAndMembersEachUseTheirOwnTransport() throws Exception {
        Path services = Files.createDirectories(dir.resolve("classes/META-INF/services"));
        Files.writeString(
                services.resolve(RaftRpcFactory.class.getName()), Transport.class.getName());
        String classPath =
                System.getProperty("java.class.path") + File.pathSeparator + dir.resolve("classes");
        Path output = dir.resolve("output");
        var command = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow());
        command.command()
                .addAll(
                        List.of(
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                classPath,
                                Application.class.getName(),
                                dir.toString()));
        Process child = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            int exitCode = child.onExit().get(1, TimeUnit.MINUTES).exitValue();
            assertThat(exitCode).as(Files.readString(output)).isZero();
        } finally {
            child.destroyForcibly();
        }
    }

    static final class Application {
        static final Endpoint ADDRESS = new Endpoint("127.0.0.1", 1);

        private Application() {}

        @SuppressWarnings("ReferenceEquality") // These proxies claim to equal anything.
        public static void main(String[] arguments) {
            try (Members members = Members.of(2, Path.of(arguments[0]))) {
                var service = new DefaultRaftClientService(new ReplicatorGroupImpl());
                service.init(new NodeOptions());

                assertThat(service.getRpcClient() == Transport.CLIENT)
                        .as("its own client")
                        .isTrue();
                assertThat(RaftRpcServerFactory.createRaftRpcServer(ADDRESS) == Transport.SERVER)
                        .as("its own server")
                        .isTrue();
                assertThat(Transport.SERIALIZED).contains(AppendEntriesRequest.class.getName());
                assertThat(new RaftOptions().isReplicatorPipeline()).isTrue();
                assertThat(Members.await(members.follower().propose(new Barrier())).isApplied())
                        .isTrue();
            } catch (RuntimeException | AssertionError e) {
                e.printStackTrace();
                // Members that failed to start would keep the JVM alive.
                System.exit(1);
            }
        }
    }

    /** Stands for Bolt or gRPC. It opens no sockets. */
    @SPI(name = "application", priority = 1_000)
    public static final class Transport implements RaftRpcFactory {
        static final RpcClient CLIENT = inert(RpcClient.class);
        static final RpcServer SERVER = inert(RpcServer.class);
        static final Set<String> SERIALIZED = ConcurrentHashMap.newKeySet();

        @Override
        public void registerProtobufSerializer(String className, Object... args) {
            SERIALIZED.add(className);
        }

        @Override
        public RpcClient createRpcClient(ConfigHelper<RpcClient> helper) {
            return CLIENT;
        }

        @Override
        public RpcServer createRpcServer(Endpoint endpoint, ConfigHelper<RpcServer> helper) {
            return SERVER;
        }

        private static <T> T inert(Class<T> type) {
            return type.cast(
                    Proxy.newProxyInstance(
                            type.getClassLoader(),
                            new Class<?>[] {type},
                            (proxy, method, arguments) -> true));
        }
    }
}
