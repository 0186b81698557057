/**
 * The logic of each feature, on the node that is responsible for it. An operation takes and returns
 * typed values, so that every adapter can use it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation;
