package io.walrus.node.security;

import java.time.Duration;
import java.util.Optional;

/**
 * The state of a node's certificate and tokens.
 *
 * @param untilExpiry the time left for the certificate in use and its issuers; empty without TLS
 * @param invalidCertificate why the certificate in use is not valid now
 * @param tlsProblem why the TLS files on disk are not the ones in use
 * @param tokensProblem the same for the tokens file
 * @param providerProblem why the OIDC provider's keys cannot be fetched
 */
public record SecurityState(
        Optional<Duration> untilExpiry,
        Optional<String> invalidCertificate,
        Optional<String> tlsProblem,
        Optional<String> tokensProblem,
        Optional<String> providerProblem) {

    /** The state of a node without TLS or tokens. */
    public static final SecurityState NONE =
            new SecurityState(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
}
