/**
 * The {@code verify}, {@code dump} and {@code stats} commands, which inspect a log directory
 * without changing it. {@link io.walrus.wal.tool.WalTool} is the entry point.
 *
 * <p>The commands run the log's own recovery, but keep its repairs in memory. They never write to
 * the directory or lock it, so you can use them on a running log, although the output may miss
 * concurrent changes. They block the calling thread.
 */
package io.walrus.wal.tool;
