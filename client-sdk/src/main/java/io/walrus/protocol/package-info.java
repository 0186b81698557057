/**
 * The wire protocol: frames, commands, replies and error codes, with their parsers and writers.
 *
 * <p>A server uses {@link io.walrus.protocol.RequestParser} and {@link
 * io.walrus.protocol.ReplyWriter}. A client uses {@link io.walrus.protocol.CommandWriter}, {@link
 * io.walrus.protocol.FrameParser} and {@link io.walrus.protocol.ReplyParser}. The protocol is
 * specified in {@code node/docs/reference/protocol.md}.
 *
 * <p>A {@link io.walrus.protocol.Command} or {@link io.walrus.protocol.Reply} is immutable,
 * provided that its payload buffers are not modified. The parsers for frames and requests are
 * stateful, so each must be used by one connection and one thread. The writers are stateless.
 * Nothing in this package opens a socket, reads a clock, starts a thread or logs a payload.
 */
package io.walrus.protocol;
