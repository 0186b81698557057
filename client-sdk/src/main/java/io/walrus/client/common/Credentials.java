package io.walrus.client.common;

import io.walrus.internal.TokenReload;
import org.jspecify.annotations.Nullable;

/**
 * What a client's options know about its login, beyond their public getters.
 *
 * @param isLogin whether the token is a user's password, so that no node may ignore it
 * @param supplied the tokens of the options' supplier, which all copies of the options share
 */
public record Credentials(boolean isLogin, @Nullable SuppliedTokens supplied) {

    /** Returns the supplied tokens if they are the only ones, which open connections then renew. */
    public @Nullable SuppliedTokens renewed() {
        return supplied == null || supplied.supplier() instanceof TokenReload ? null : supplied;
    }

    public boolean areRenewed() {
        return renewed() != null;
    }
}
