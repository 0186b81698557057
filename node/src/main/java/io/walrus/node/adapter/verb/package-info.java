/**
 * The handlers of the native verbs, other than appends.
 *
 * <p>A connection passes its requests to {@link io.walrus.node.adapter.verb.NativeVerbs}, which
 * resolves the topic to one partition or to all of them. {@link
 * io.walrus.node.adapter.verb.VerbTable} has the row of each verb, which its feature registers. Any
 * thread may call; nothing blocks.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.verb;
