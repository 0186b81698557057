/**
 * Bytes of commands and states: versioned JSON by Jackson.
 *
 * <p>Called by {@code metadata.raft} and by tools, on any thread; the entry point is {@link
 * io.walrus.metadata.codec.MetadataCodec}. Never does IO, never guesses: an unknown version, type
 * or field is refused.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.codec;
