package io.walrus.client.connection;

import io.vertx.core.Context;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Credentials;
import io.walrus.client.common.RequestMeter;
import io.walrus.client.common.SuppliedTokens;
import io.walrus.internal.PasswordToken;

/** Opens a client's connections without the client, for tests that send single commands. */
final class HomeConnection {

    private HomeConnection() {}

    static ConnectionRouter open(Context context, WalrusClientOptions options) {
        var connections =
                new Connections(context, options, credentialsOf(options), RequestMeter.NONE);
        return (ConnectionRouter) connections.transport();
    }

    static Credentials credentialsOf(WalrusClientOptions options) {
        var supplier = options.getTokenSupplier();
        return new Credentials(
                PasswordToken.parse(options.getToken()).isPresent(),
                supplier == null ? null : new SuppliedTokens(supplier, System::currentTimeMillis));
    }
}
