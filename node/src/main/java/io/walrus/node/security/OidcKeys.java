package io.walrus.node.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import io.walrus.metadata.raft.storage.DurableFile;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.task.Scheduler;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The provider's latest public keys. They stay in use while the provider is down, and a file keeps
 * them across restarts. Thread-safe.
 */
final class OidcKeys {
    static final long REFRESH_MILLIS = 300_000;
    static final long RETRY_MILLIS = 10_000;

    /** The least time between two fetches, since anyone can send a token with an unknown key. */
    static final long PAUSE_MILLIS = 2_000;

    private static final int WAITERS_MAX = 512;
    private static final String SOURCE = "source";
    private static final System.Logger LOG = System.getLogger(OidcKeys.class.getName());

    private final OidcSettings settings;
    private final Path file;
    private final Scheduler clock;
    private final Executor worker;
    private volatile Map<String, JWK> keys = Map.of();
    private volatile Optional<String> problem = Optional.empty();
    private volatile boolean isStopped;

    /** The contents of the file. Only one fetch runs at a time. */
    private volatile String saved = "";

    // The lock guards the schedule, which consists of these fields.
    private CompletableFuture<Boolean> next = new CompletableFuture<>();
    private int waiters;
    private boolean isFetching;
    private long fetchedNanos;
    private Runnable cancelTimer = () -> {};

    OidcKeys(OidcSettings settings, Path file, Scheduler clock, Executor worker) {
        this.settings = settings;
        this.file = file;
        this.clock = clock;
        this.worker = worker;
    }

    /** Reads the file, which blocks, and starts the first fetch. */
    void start() {
        try {
            if (Files.exists(file)) {
                saved = Files.readString(file);
                JWKSet stored = JWKSet.parse(saved);
                if (source().equals(stored.getAdditionalMembers().get(SOURCE))) {
                    use(stored);
                }
            }
        } catch (IOException | ParseException | JOSEException | RuntimeException unusable) {
            LOG.log(Level.WARNING, "ignoring the OIDC keys in {0}: {1}", file, unusable);
        }
        beginFetch();
    }

    /** Returns the keys by an id that changes with the key material. */
    Map<String, JWK> current() {
        return keys;
    }

    Optional<String> problem() {
        return problem;
    }

    /** Waits for a fetch that begins after this call, since a running one may miss a new key. */
    synchronized CompletionStage<Boolean> refetch() {
        if (isStopped || waiters >= WAITERS_MAX) {
            return CompletableFuture.completedStage(false);
        }
        if (waiters++ == 0 && !isFetching) {
            fetchAfter(Math.max(0, PAUSE_MILLIS - (clock.nanoTime() - fetchedNanos) / 1_000_000));
        }
        return next;
    }

    void stop() {
        CompletableFuture<Boolean> abandoned;
        synchronized (this) {
            isStopped = true;
            cancelTimer.run();
            abandoned = next;
        }
        abandoned.complete(false);
    }

    private synchronized void fetchAfter(long millis) {
        cancelTimer.run();
        cancelTimer = clock.scheduleTimeout(millis, this::beginFetch);
    }

    private void beginFetch() {
        CompletableFuture<Boolean> outcome;
        synchronized (this) {
            if (isFetching || isStopped) {
                return;
            }
            isFetching = true;
            outcome = next;
            next = new CompletableFuture<>();
            waiters = 0;
        }
        worker.execute(() -> fetch(outcome));
    }

    private void fetch(CompletableFuture<Boolean> outcome) {
        boolean isFetched = false;
        try {
            JWKSet fetched = OidcEndpoint.fetchKeys(settings);
            use(fetched);
            save(fetched);
            isFetched = true;
            if (problem.isPresent()) {
                LOG.log(Level.INFO, "the OIDC provider is reachable again");
            }
            problem = Optional.empty();
        } catch (IOException | JOSEException | RuntimeException failure) {
            if (problem.isEmpty() && !isStopped) {
                LOG.log(
                        Level.WARNING,
                        "cannot fetch the keys of the OIDC provider, so the {0} known key(s) remain in use: {1}",
                        keys.size(),
                        failure.getMessage());
            }
            problem = Optional.of(String.valueOf(failure.getMessage()));
        } finally {
            endFetch(isFetched ? REFRESH_MILLIS : RETRY_MILLIS);
            outcome.complete(isFetched);
        }
    }

    private synchronized void endFetch(long nextMillis) {
        isFetching = false;
        fetchedNanos = clock.nanoTime();
        if (!isStopped) {
            fetchAfter(waiters > 0 ? PAUSE_MILLIS : nextMillis);
        }
    }

    private void use(JWKSet set) throws JOSEException {
        var byId = new HashMap<String, JWK>();
        for (JWK key : set.getKeys()) {
            byId.put(
                    "%s %s %s %s"
                            .formatted(
                                    key.computeThumbprint(),
                                    key.getKeyID(),
                                    key.getAlgorithm(),
                                    key.getKeyUse()),
                    key);
        }
        keys = Map.copyOf(byId);
    }

    private void save(JWKSet set) {
        String text = new JWKSet(set.getKeys(), Map.of(SOURCE, source())).toString();
        if (isStopped || text.equals(saved)) {
            return;
        }
        try {
            DurableFile.replace(file, text.getBytes(StandardCharsets.UTF_8));
            saved = text;
        } catch (IOException failure) {
            // The old file would bring withdrawn keys back after a restart.
            boolean isRemoved = file.toFile().delete();
            saved = "";
            LOG.log(
                    Level.WARNING,
                    "cannot save the OIDC keys in {0}{1}: {2}",
                    file,
                    isRemoved ? ", so the outdated file was removed" : "",
                    failure);
        }
    }

    /** Keys that were saved for another provider must not be trusted. */
    private String source() {
        return (settings.issuer() + " " + settings.jwksUrl()).strip();
    }
}
