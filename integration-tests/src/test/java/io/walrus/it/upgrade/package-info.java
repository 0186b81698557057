/**
 * Nodes and clients of today beside those of the released versions, as real processes: what one of
 * them has stored, sent or agreed on, the other one reads.
 *
 * <p>Contents: {@link io.walrus.it.upgrade.ReleasedJar}, which builds each released version once
 * for each clone, and the tests that mix the two.
 */
package io.walrus.it.upgrade;
