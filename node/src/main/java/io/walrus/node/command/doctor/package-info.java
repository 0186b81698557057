/**
 * Checks a machine before a node runs on it: Java, memory, ports, and the speed of its disk.
 *
 * <p>{@link io.walrus.node.command.doctor.DoctorReport}, which {@code walrus doctor} fills, is the
 * entry point. It measures appends with the log engine, in a temporary directory that it removes.
 * Blocks its caller; does not start a node, connect to one, or read or change a data directory.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.command.doctor;
