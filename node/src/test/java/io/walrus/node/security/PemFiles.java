package io.walrus.node.security;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Certificates for tests, made by the JDK's keytool. Each one is made once in a build directory and
 * copied to whoever asks for it again, since keytool takes longer than most tests.
 */
public final class PemFiles {

    private static final String PASSWORD = "password";

    /** All keys, where those who sign find them; several processes test at the same time. */
    private static final Path STORE =
            Path.of(System.getProperty("basedir", "."), "target", "test-keys.p12");

    private static final Path LOCK = STORE.resolveSibling("test-keys.lock");

    private final Path dir;

    public PemFiles(Path dir) {
        this.dir = dir;
    }

    /** A self-signed certificate for 127.0.0.1 under {@code name}.crt and {@code name}.key. */
    public void selfSigned(String name) {
        write(name, made(name, name, "-ext", "san=ip:127.0.0.1"));
    }

    /** A self-signed certificate for 127.0.0.1 that has expired. */
    public void expired(String name) {
        write(
                name,
                made(name + "-expired", name, "-ext", "san=ip:127.0.0.1", "-startdate", "-11y"));
    }

    /** Writes the certificates of the parts to {@code name}.crt, in that order. */
    public Path joined(String name, String... parts) throws IOException {
        var all = new StringBuilder();
        for (String part : parts) {
            all.append(Files.readString(crt(part)));
        }
        return Files.writeString(crt(name), all);
    }

    /** An authority, under {@code name}.crt. */
    public void authority(String name) {
        write(name, made(authorityAlias(name), name, "-ext", "bc:c"));
    }

    /** A certificate for 127.0.0.1 that the authority has signed. */
    public void signed(String name, String authority) {
        String signer = authorityAlias(authority);
        write(
                name,
                made(name + "-of-" + signer, name, "-ext", "san=ip:127.0.0.1", "-signer", signer));
    }

    private static String authorityAlias(String name) {
        return name + "-authority";
    }

    public Path crt(String name) {
        return dir.resolve(name + ".crt");
    }

    public Path key(String name) {
        return dir.resolve(name + ".key");
    }

    /** The alias of the key, which is in the store now. */
    private static String made(String alias, String name, String... options) {
        return alone(
                () -> {
                    if (!Files.exists(STORE) || !store().containsAlias(alias)) {
                        generate(alias, name, options);
                    }
                    return alias;
                });
    }

    /** While no other thread or process uses the store. */
    private static synchronized <T> T alone(Callable<T> use) {
        try (FileChannel lock =
                FileChannel.open(LOCK, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            return use.call();
        } catch (Exception failed) {
            throw new IllegalStateException(failed);
        }
    }

    private static KeyStore store() throws IOException, GeneralSecurityException {
        try (var in = Files.newInputStream(STORE)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(in, PASSWORD.toCharArray());
            return store;
        }
    }

    /** Changes a copy, since a store that is half written would stay for later builds. */
    private static void generate(String alias, String name, String... options) throws IOException {
        Path copy = STORE.resolveSibling("test-keys-next.p12");
        Files.deleteIfExists(copy);
        if (Files.exists(STORE)) {
            Files.copy(STORE, copy);
        }
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        // It ends before the second compiler has earned what it costs.
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
        // The store protects nothing, and deriving keys from its password would dominate the tests.
        for (String step : List.of("keyPbe", "certPbe", "mac")) {
            command.add("-J-Dkeystore.pkcs12." + step + "IterationCount=1");
        }
        command.addAll(List.of("-genkeypair", "-alias", alias, "-dname", "CN=" + name));
        // The directory may be older than the 90 days that are usual.
        command.addAll(List.of("-validity", "3650"));
        command.addAll(List.of("-keyalg", "EC", "-storetype", "PKCS12", "-storepass", PASSWORD));
        command.addAll(List.of("-keystore", copy.toString()));
        command.addAll(List.of(options));
        try {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            String said = new String(process.getInputStream().readAllBytes());
            if (process.waitFor() != 0) {
                throw new IllegalStateException(command + " said: " + said);
            }
            Files.move(copy, STORE, StandardCopyOption.ATOMIC_MOVE);
        } catch (InterruptedException failed) {
            throw new IllegalStateException(failed);
        }
    }

    private void write(String name, String alias) {
        try {
            KeyStore store = alone(PemFiles::store);
            var chain = new StringBuilder();
            for (Certificate certificate : store.getCertificateChain(alias)) {
                chain.append(pem("CERTIFICATE", certificate.getEncoded()));
            }
            Files.writeString(crt(name), chain);
            byte[] key = store.getKey(alias, PASSWORD.toCharArray()).getEncoded();
            Files.writeString(key(name), pem("PRIVATE KEY", key));
        } catch (IOException | GeneralSecurityException failed) {
            throw new IllegalStateException(failed);
        }
    }

    public static String pem(String what, byte[] bytes) {
        return "-----BEGIN %s-----%n%s%n-----END %s-----%n"
                .formatted(
                        what,
                        Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes),
                        what);
    }
}
