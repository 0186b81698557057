/**
 * A long run of real nodes under a light load, which checks that their memory, mappings, open files
 * and disk use stay flat. No build runs it; see {@link io.walrus.it.soak.MemorySoak}.
 */
package io.walrus.it.soak;
