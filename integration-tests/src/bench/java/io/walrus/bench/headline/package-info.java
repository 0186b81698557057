/**
 * The {@code headline} suite, which writes the tables and the chart of {@code benchmarks.md}. It
 * has no workload of its own. Each {@code Part} runs another suite in a new JVM, and each {@code
 * Headline} selects some of the samples that this saves. This package is internal.
 */
package io.walrus.bench.headline;
