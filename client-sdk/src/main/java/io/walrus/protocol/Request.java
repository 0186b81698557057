package io.walrus.protocol;

/**
 * A parsed frame from a client: either a {@link Command} to execute, or a {@link Refusal} to
 * report.
 *
 * <p>Both get a reply, in the order in which the frames arrived.
 */
public sealed interface Request permits Command, Refusal {}
