package io.walrus.metadata.raft.transport;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.lang.System.Logger.Level;
import java.util.Map;

/**
 * Has the operating system probe an idle connection, so that a load balancer or NAT does not forget
 * it, and so that it is closed if its other end is gone. Unlike a request, a probe also passes a
 * long poll, and wakes neither process.
 *
 * <p>The client and the metadata module each have a copy, because neither depends on the other.
 */
public final class KeepAlive {
    /**
     * The seconds before the first probe, the seconds between probes, and their number. Each
     * transport of Netty has its own constants for these options, which share only these names.
     */
    private static final Map<String, Integer> LIMITS =
            Map.of("TCP_KEEPIDLE", 30, "TCP_KEEPINT", 10, "TCP_KEEPCNT", 3, "TCP_KEEPCOUNT", 3);

    private KeepAlive() {}

    /** Turns the probes on. Lower settings of the system or the application stay in force. */
    public static void enable(NetSocket socket) {
        ChannelConfig config =
                ((NetSocketInternal) socket).channelHandlerContext().channel().config();
        try {
            config.setOption(ChannelOption.SO_KEEPALIVE, true);
            config.getOptions().forEach((option, value) -> lower(config, option, value));
        } catch (ChannelException | UnsupportedOperationException closedOrUnsupported) {
            System.getLogger(KeepAlive.class.getName())
                    .log(Level.DEBUG, "Cannot set up TCP keepalive", closedOrUnsupported);
        }
    }

    private static void lower(ChannelConfig config, ChannelOption<?> option, Object value) {
        for (Map.Entry<String, Integer> limit : LIMITS.entrySet()) {
            if (option.name().contains(limit.getKey())
                    && value instanceof Integer current
                    && current > limit.getValue()) {
                config.setOptions(Map.of(option, limit.getValue()));
            }
        }
    }
}
