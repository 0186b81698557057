package io.walrus.node.options;

import java.net.URI;
import java.net.URISyntaxException;

/**
 * The options that describe an OpenID Connect provider.
 *
 * @param issuer empty if the node has no provider
 * @param jwksUrl empty if the address of the keys is discovered
 */
public record OidcSettings(String issuer, String jwksUrl, String audience, String userClaim) {
    /** Throws an {@link IllegalArgumentException} if a node cannot start with these settings. */
    public void check(String clusterSecret) {
        if (issuer.isEmpty()) {
            require(
                    jwksUrl.isEmpty()
                            && audience.isEmpty()
                            && userClaim.equals(NodeOption.OIDC_USER_CLAIM.byDefault()),
                    "the other OIDC options require --oidc-issuer");
            return;
        }
        if (jwksUrl.isEmpty()) {
            require(
                    secureUrl("--oidc-issuer", issuer, true).getRawQuery() == null,
                    "--oidc-issuer: expected a URL without a query");
        } else {
            secureUrl("--oidc-jwks-url", jwksUrl, true);
        }
        require(
                !audience.isBlank(),
                "--oidc-issuer requires --oidc-audience, because tokens for other services would otherwise be accepted");
        require(
                !userClaim.isBlank(),
                "--oidc-user-claim: expected the name of a claim, such as sub, got none");
        require(
                !clusterSecret.isEmpty(),
                "--oidc-issuer requires a cluster secret, because a client could otherwise impersonate a node; set WALRUS_CLUSTER_SECRET");
    }

    /** Parses an https URL, or an http URL of a loopback address if that is allowed. */
    public static URI secureUrl(String what, String text, boolean allowsLoopback) {
        require(
                !text.matches("[^/]*//[^/]*@.*"),
                what + ": expected a URL without a user name or password");
        String problem =
                "%s: expected an https URL%s, got '%s'"
                        .formatted(
                                what,
                                allowsLoopback ? ", or an http URL of a loopback address" : "",
                                text);
        try {
            var url = new URI(text);
            require(
                    url.getHost() != null
                            && url.getRawFragment() == null
                            && url.getPort() <= 65_535,
                    problem);
            require(
                    "https".equals(url.getScheme())
                            || ("http".equals(url.getScheme())
                                    && allowsLoopback
                                    && isLoopback(url)),
                    problem);
            return url;
        } catch (URISyntaxException malformed) {
            throw new IllegalArgumentException(problem, malformed);
        }
    }

    /** Does not resolve the host, since a name may point elsewhere later. */
    public static boolean isLoopback(URI url) {
        return String.valueOf(url.getHost()).matches("localhost|127(\\.\\d{1,3}){3}|\\[::1]");
    }

    private static void require(boolean isValid, String problem) {
        if (!isValid) {
            throw new IllegalArgumentException(problem);
        }
    }
}
