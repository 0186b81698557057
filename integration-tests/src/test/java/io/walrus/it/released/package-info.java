/**
 * What a user of a released version relies on: wire requests, commands, options, metrics.
 *
 * <p>The lists are the text files of each {@link io.walrus.it.released.Release}. Additions never
 * break them, but changing or removing a line breaks a user. {@code -Dwalrus.root=DIR} runs the
 * same checks on the jar of another checkout, such as the released one.
 */
package io.walrus.it.released;
