/**
 * A long run of real nodes under a light, mixed load, which checks that their memory, files,
 * threads and metadata stop growing. No build runs it; see {@link io.walrus.it.soak.MemorySoak}.
 */
package io.walrus.it.soak;
