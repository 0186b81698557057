/**
 * The {@code tiering} suite, which runs node processes against SeaweedFS, behind a proxy that
 * delays and counts their requests. Each row's class describes its workload. Everything runs on the
 * loopback interface, with made-up credentials.
 */
package io.walrus.bench.tiering;
