package io.walrus.node.adapter.console;

import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.AuditLog;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Writes an action of the console to the audit log, without the key or value of a record. */
final class ActionAudit {
    private final AccessGate gate;
    private final boolean isRecorded;
    private final StringJoiner action = new StringJoiner(" ");

    /** Records nothing for a preview or an unknown path. */
    ActionAudit(AccessGate gate, String path) {
        this.gate = gate;
        this.isRecorded =
                Stream.of(Action.values())
                        .anyMatch(one -> path.equals(ActionApi.PATH + one.word()));
        action.add("console").add(path.substring(path.lastIndexOf('/') + 1));
    }

    /** Notes what the action applies to, and returns the body. */
    ActionBody of(ActionBody body) {
        Stream.of("topic", "partition", "group", "steps")
                .filter(body::has)
                .forEach(field -> action.add(field + "=" + body.json().getValue(field)));
        return body;
    }

    void succeeded() {
        record(AuditLog.OK);
    }

    void failed(Throwable failure) {
        if (ActionRequest.explain(failure) instanceof RequestRefused refused) {
            // The message about a malformed field quotes its value.
            String reason = refused.reason.split(", got ", 2)[0];
            record(
                    (refused.status == 504 ? AuditLog.UNKNOWN : "")
                            + refused.status
                            + ": "
                            + reason);
        } else {
            record(AuditLog.UNKNOWN + "an internal error");
        }
    }

    private void record(String outcome) {
        if (isRecorded) {
            gate.control().audit().record(gate.login(), action.toString(), outcome);
        }
    }
}
