package io.walrus.node.assembly;

import io.netty.util.internal.PlatformDependent;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.console.ConsoleOptions;
import io.walrus.node.adapter.tcp.ProtocolOptions;
import io.walrus.node.task.MemoryPlan;

/** Derives the options of a node's parts from those of the node. */
final class PartOptions {

    private PartOptions() {}

    static ProtocolOptions protocol(NodeOptions options) {
        return new ProtocolOptions(
                options.frameBytesMax(),
                FileBudget.of(options.connectionsMax()).connections(),
                options.inFlightRequestsMax(),
                options.inFlightBytesMax(),
                options.idleMillis(),
                options.frameMillis(),
                options.slowReaderMillis());
    }

    static ConsoleOptions console(NodeOptions options) {
        return new ConsoleOptions(
                options.httpHost(),
                options.httpPort(),
                options.httpConnectionsMax(),
                options.httpRequestMillis());
    }

    static MemoryPlan memory(NodeOptions options) {
        return MemoryPlan.of(
                Runtime.getRuntime().maxMemory(),
                PlatformDependent.maxDirectMemory(),
                options.memoryBytesMax());
    }
}
