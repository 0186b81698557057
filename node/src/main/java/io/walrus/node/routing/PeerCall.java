package io.walrus.node.routing;

import io.walrus.node.plane.ReplyCodec;
import io.walrus.protocol.Command;

/** How to ask another node for the result of an operation. Only a peer link creates one. */
public record PeerCall<T>(Command.OnTopic command, ReplyCodec<T> codec) {}
