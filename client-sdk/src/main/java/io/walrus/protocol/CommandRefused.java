package io.walrus.protocol;

/** A complete frame whose body is not a valid command. The connection stays open. */
public record CommandRefused(ErrorCode code, String message) implements Refusal {

    @Override
    public boolean closesConnection() {
        return false;
    }
}
