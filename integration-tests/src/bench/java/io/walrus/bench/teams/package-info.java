/**
 * The {@code teams} suite, which measures what ACLs cost and how well quotas work.
 *
 * <p>One node runs in its own process, with a heap of 1 GiB and the default fsync policy. Each of
 * the four workloads warms it up for two windows. The row {@code acls} uses entries of 100 bytes.
 * The row {@code quotas} uses 1,000 bytes, so that framing adds little to what is charged.
 */
package io.walrus.bench.teams;
