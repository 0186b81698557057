/**
 * A whole cluster on one thread, driven by one seed. The nodes run the production classes from the
 * router down to the log engine, and the real metadata commands. Only the network, the disks, the
 * clocks and Raft's replication are simulated. {@link io.walrus.it.simulation.Simulation} is one
 * run.
 */
package io.walrus.it.simulation;
