package io.walrus.node.security;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.security.access.IdentityProvider;
import io.walrus.node.security.access.LoginChecks;
import io.walrus.node.security.access.PrincipalRules;
import io.walrus.node.task.Scheduler;
import java.util.Optional;

/**
 * Creates a node's {@link LoginChecks} from its options. It loads Nimbus only if OIDC is
 * configured.
 */
final class NodeLogins {
    private final NodeOptions options;
    private volatile LoginChecks checks = LoginChecks.INLINE;
    private volatile boolean isStopped;

    NodeLogins(NodeOptions options) {
        this.options = options;
    }

    /** Returns whether the options make the node require logins, even without a tokens file. */
    static boolean areRequired(NodeOptions options) {
        return !options.oidcIssuer().isEmpty() || usesCertificates(options);
    }

    private static boolean usesCertificates(NodeOptions options) {
        return ConfiguredListeners.of(options).stream()
                .anyMatch(listener -> listener.logins().contains(LoginMethod.CERTIFICATE));
    }

    /** Throws an {@link IllegalArgumentException} if the node cannot start. */
    void check() {
        if (usesCertificates(options) && options.clusterSecret().isEmpty()) {
            throw new IllegalArgumentException(
                    "the login method 'certificate' requires a cluster secret, because a client could otherwise impersonate a node; set WALRUS_CLUSTER_SECRET");
        }
        PrincipalRules.parse(options.tlsPrincipalRules());
        if (!options.oidcIssuer().isEmpty()) {
            try {
                Class.forName(
                        "com.nimbusds.jwt.SignedJWT", false, NodeLogins.class.getClassLoader());
            } catch (ClassNotFoundException missing) {
                throw new IllegalArgumentException(
                        "--oidc-issuer needs a library that is not on the class path; add the dependency com.nimbusds:nimbus-jose-jwt:10.10",
                        missing);
            }
        }
    }

    /** Blocks while it reads from the data directory. */
    void start(Scheduler clock) {
        Optional<IdentityProvider> provider = Optional.empty();
        String name = "walrus-login-" + options.nodeId();
        if (!options.oidcIssuer().isEmpty()) {
            var settings =
                    new OidcSettings(
                            options.oidcIssuer(),
                            options.oidcJwksUrl(),
                            options.oidcAudience(),
                            options.oidcUserClaim());
            provider =
                    Optional.of(
                            OidcProvider.start(
                                    settings,
                                    options.directory(),
                                    clock,
                                    LoginChecks.workers(name + "-keys", 1)));
        }
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
        checks =
                new LoginChecks(
                        PrincipalRules.parse(options.tlsPrincipalRules()),
                        provider,
                        LoginChecks.workers(name + "-passwords", threads),
                        LoginChecks.workers(name + "-signatures", threads));
        if (isStopped) {
            stop();
        }
    }

    LoginChecks checks() {
        return checks;
    }

    Optional<String> providerProblem() {
        return checks.provider().flatMap(IdentityProvider::problem);
    }

    void stop() {
        isStopped = true;
        checks.provider().ifPresent(IdentityProvider::stop);
    }
}
