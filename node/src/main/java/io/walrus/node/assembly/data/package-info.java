/**
 * Creates and connects the parts of the data plane.
 *
 * <p>It is separate from the assembly of the whole node, because the simulation runs these parts
 * without ports.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.assembly.data;
