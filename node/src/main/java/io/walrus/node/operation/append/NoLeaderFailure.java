package io.walrus.node.operation.append;

import io.walrus.node.routing.AppendResult;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.ErrorCode;

/** The answer to an append that no node may write at the moment, with the reason. Pure. */
final class NoLeaderFailure {

    private NoLeaderFailure() {}

    static AppendResult.Failed of(AppendRequest request, Route route) {
        return new AppendResult.Failed(
                ErrorCode.NO_LEADER,
                reason(request.segment(), route) + "; nothing was stored, try again");
    }

    /**
     * @param wanted the only segment that may store the append; 0: any
     */
    private static String reason(int wanted, Route route) {
        int last = route.segmentNumber();
        if (wanted > last) {
            return "segment %d is not open yet (the topic's latest segment is %d)"
                    .formatted(wanted, last);
        }
        if (0 < wanted && wanted < last) {
            return "segment %d is closed (the topic's latest segment is %d)"
                    .formatted(wanted, last);
        }
        if (route instanceof Route.Opening) {
            return "segment " + last + " is being opened";
        }
        if (route instanceof Route.Sealing) {
            return "segment " + last + " is being sealed";
        }
        return route instanceof Route.Remote remote
                ? "segment %d is led by node %d".formatted(last, remote.node())
                : "segment " + last + " did not accept the append";
    }
}
