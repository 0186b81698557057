package io.walrus.internal;

/** The logger of the client, whose name applications use to configure it. */
public final class ClientLog {

    public static final System.Logger LOGGER = System.getLogger("io.walrus.client");

    private ClientLog() {}
}
