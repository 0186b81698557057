/**
 * The {@code aging} suite, which gives real node processes a long history within minutes, and
 * measures what that history costs. Each row's class describes its workload.
 *
 * <p>The {@code walrus} script starts the nodes, without a warm-up or a class archive, and with a
 * heap of 1 GiB unless the row sets another. The live heap is the total of a class histogram after
 * a full collection, on the node that has the most. The histograms are saved beside the nodes'
 * logs.
 */
package io.walrus.bench.aging;
