package io.walrus.client.connection;

import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.AdmissionGate;

/** The failures of requests that a connection does not accept. */
final class Unsent {

    private Unsent() {}

    static WalrusClientException closed() {
        return of(Kind.CLOSED, AdmissionGate.WHY_CLOSED);
    }

    static WalrusClientException moved() {
        return of(Kind.CANNOT_CONNECT, "the node is no longer at this address");
    }

    static WalrusClientException overloaded(AdmissionGate gate) {
        return of(Kind.OVERLOADED, gate.whyFull());
    }

    static WalrusClientException tooLarge(long bytes, WalrusClientOptions options) {
        return of(Kind.INVALID, AdmissionGate.whyTooLarge(bytes, options.getFrameBytesMax()));
    }

    private static WalrusClientException of(Kind kind, String why) {
        return WalrusClientException.notSent(kind, why, null);
    }
}
