package io.walrus.cli.retention;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.concurrent.TimeUnit;

/** Warns that a compacted topic treats an entry as having no key. */
public final class KeyWarning {

    /** How long a command that has done its work waits to find out whether it should warn. */
    public static final long WAIT_MILLIS_MAX = 1_000;

    private KeyWarning() {}

    /** Call this after entries without a record key were stored, so a failure here is no error. */
    public static void check(WalrusCommand root, ServerConnection connection, String name) {
        if (!connection.isFirstKeylessAppend(name)) {
            return;
        }
        Reply reply =
                ServerConnection.await(
                        connection
                                .client()
                                .send(new Command.State(partitionOf(name)))
                                .timeout(WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS)
                                .otherwiseEmpty());
        if (reply instanceof Reply.Json state && appliesTo(state.text())) {
            root.note(text(name));
        }
    }

    /** Returns a name whose STATE does not list every partition. */
    public static String partitionOf(String name) {
        return name.indexOf('@') < 0 ? name.concat("@0") : name;
    }

    /** Searches a reply to STATE, because a single put would take longer to load a JSON parser. */
    public static boolean appliesTo(String state) {
        return state.contains("\"compaction\":\"on\"");
    }

    public static String text(String name) {
        return "warning: "
                + name
                + " is compacted, but an entry without a record key never replaces another and is never compacted away; 'walrus put' sets that key with --record-key or --key-separator, but not with --key";
    }
}
