package io.walrus.metadata.internal;

import io.walrus.metadata.MetadataCommand;
import java.util.stream.Stream;

/**
 * Holds every {@link MetadataCommand.Internal} as a nested record. The record's name is stored in
 * the Raft log, so it must never change once it is released.
 */
public final class InternalCommands {

    private InternalCommands() {}

    /** Returns the records that the codec has to know. */
    public static Stream<Class<?>> kinds() {
        return Stream.of(InternalCommands.class.getDeclaredClasses())
                .filter(MetadataCommand.Internal.class::isAssignableFrom);
    }
}
