/**
 * Parsers for text that people write: files with a byte-order mark or in UTF-16, JSON with
 * comments, host addresses, sizes and durations.
 *
 * <p>The client, the command line and the node share these parsers, so they all accept the same
 * formats. Nothing in this package depends on the wire protocol.
 */
package io.walrus.text;
