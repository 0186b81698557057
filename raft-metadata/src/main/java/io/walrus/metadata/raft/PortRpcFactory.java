package io.walrus.metadata.raft;

import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcResponseFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRaftRpcFactory;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.JRaftServiceLoader;
import com.alipay.sofa.jraft.util.SPI;
import io.walrus.metadata.raft.transport.PortNodeOptions;
import io.walrus.metadata.raft.transport.PortRpcClient;
import io.walrus.metadata.raft.transport.RaftMessages;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Sends the Raft messages of Walrus members over their own port. This class is public only for
 * JRaft's service loader.
 *
 * <p>JRaft uses one factory for the whole JVM. Calls for the application's own Raft nodes are
 * therefore passed to the factory that JRaft would have chosen without Walrus, such as Bolt or
 * gRPC.
 *
 * <p>A jar that merges this module with others must merge {@code META-INF/services} too.
 */
@SPI(name = "walrus", priority = Integer.MAX_VALUE)
public final class PortRpcFactory implements RaftRpcFactory {

    /** JRaft passes this to {@link #createRpcClient}, which recognizes a member by it. */
    private static final ConfigHelper<RpcClient> FOR_MEMBER = client -> {};

    private final Optional<RaftRpcFactory> other = findOther();

    public PortRpcFactory() {
        // Walrus does not check the messages of another transport, so the warning applies to those.
        if (other.isEmpty()) {
            RaftMessages.filterWarning();
        }
    }

    @Override
    public void registerProtobufSerializer(String className, Object... args) {
        other.ifPresent(factory -> factory.registerProtobufSerializer(className, args));
    }

    @Override
    public RpcClient createRpcClient(ConfigHelper<RpcClient> helper) {
        return helper == FOR_MEMBER ? new PortRpcClient() : requireOther().createRpcClient(helper);
    }

    @Override
    public RpcServer createRpcServer(Endpoint endpoint, ConfigHelper<RpcServer> helper) {
        return requireOther().createRpcServer(endpoint, helper);
    }

    @Override
    public RpcResponseFactory getRpcResponseFactory() {
        return other.map(RaftRpcFactory::getRpcResponseFactory).orElse(DEFAULT);
    }

    /** Members turn pipelining off in their own options. */
    @Override
    public boolean isReplicatorPipelineEnabled() {
        return other.map(RaftRpcFactory::isReplicatorPipelineEnabled).orElse(false);
    }

    @Override
    public void ensurePipeline() {
        other.ifPresent(RaftRpcFactory::ensurePipeline);
    }

    @Override
    public ConfigHelper<RpcClient> defaultJRaftClientConfigHelper(RpcOptions options) {
        return options instanceof PortNodeOptions
                ? FOR_MEMBER
                : requireOther().defaultJRaftClientConfigHelper(options);
    }

    @Override
    public ConfigHelper<RpcServer> defaultJRaftServerConfigHelper(RpcOptions options) {
        return requireOther().defaultJRaftServerConfigHelper(options);
    }

    private RaftRpcFactory requireOther() {
        return other.orElseThrow(
                () ->
                        new UnsupportedOperationException(
                                "The application's own JRaft nodes need a transport, but none is on the class path. Add com.alipay.sofa:bolt or another RaftRpcFactory."));
    }

    private static Optional<RaftRpcFactory> findOther() {
        List<Class<RaftRpcFactory>> providers = new ArrayList<>();
        JRaftServiceLoader.load(RaftRpcFactory.class)
                .classIterator()
                .forEachRemaining(providers::add);
        return providers.stream()
                .filter(PortRpcFactory::isUsableByOthers)
                .max(Comparator.comparingInt(PortRpcFactory::priority))
                .map(PortRpcFactory::create);
    }

    /** JRaft lists its factory for Bolt even if Bolt is not on the class path. */
    private static boolean isUsableByOthers(Class<?> provider) {
        if (provider == BoltRaftRpcFactory.class) {
            return provider.getResource("/com/alipay/remoting/rpc/RpcClient.class") != null;
        }
        return provider != PortRpcFactory.class;
    }

    private static int priority(Class<?> provider) {
        SPI spi = provider.getAnnotation(SPI.class);
        return spi == null ? 0 : spi.priority();
    }

    private static RaftRpcFactory create(Class<RaftRpcFactory> provider) {
        try {
            return provider.getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Cannot create the JRaft transport " + provider.getName(), e);
        }
    }
}
