package io.walrus.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.cluster.NodeDrainCommand;
import io.walrus.cli.command.ProfileCommand;
import io.walrus.cli.output.ExitCode;
import io.walrus.internal.PasswordToken;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Profiles and environment variables decide which server gets a request, and with which token. */
@Tag("slow")
class ProfilesTest extends CliAtServer {

    private static final Command REGISTER = new Command.Register("t");
    private static final Command PROFILE_TOKEN = new Command.Auth("of-prod");

    private final Map<String, String> environment = new HashMap<>();
    private final ScriptedServer prod = ScriptedServer.answering(vertx, request -> Reply.ok());
    private final ScriptedServer other = ScriptedServer.answering(vertx, request -> Reply.ok());

    @TempDir private Path home;

    @BeforeEach
    void createProfile() throws IOException {
        environment.put("HOME", home.toString());
        Path token = Files.writeString(home.resolve("token"), "of-prod\r\n");
        String line = "profile create prod --use --token-file=~/token --addr " + prod.address();
        CliRun created =
                new CliRun()
                        .environment(environment)
                        .runOnly(new ProfileCommand(), line.split(" ", -1));
        assertThat(created.exitCode()).as(created.err()).isZero();
        Files.delete(token);
    }

    @Test
    void loginReplacesTheProfilesToken() {
        assertThat(fail("register t --login bob")).contains("--login needs a password");
        assertThat(fail("register t --login bob --token-file x")).contains("are both set");
        environment.put("WALRUS_LOGIN_PASSWORD", " pen ");
        succeed("register t --login bob");

        assertThat(prod.received())
                .containsExactly(
                        new Command.Auth(new PasswordToken("bob", " pen ").text()), REGISTER);
    }

    @Test
    void profileKeepsAPasswordHiddenAndOnlyForItsUser() throws IOException {
        Path file = Files.writeString(home.resolve("password"), " pencil \r\n");
        succeed(
                "profile create bob --use --login bob --login-password-file=~/password --addr "
                        + other.address());
        Files.delete(file);
        succeed("register t");

        assertThat(fail("register t --login eve")).contains("needs a password");
        assertThat(new CliRun().environment(environment).run("profile", "show").out())
                .contains("login-password")
                .doesNotContain("pencil");
        assertThat(other.received())
                .containsExactly(
                        new Command.Auth(new PasswordToken("bob", " pencil ").text()), REGISTER);
    }

    @Test
    void fileWithAnOidcTokenIsReadAgain() throws IOException {
        String unsigned = "eyJhbGciOiJFUzI1NiJ9.eyJleHAiOjF9.";
        Path file = Files.writeString(home.resolve("token"), unsigned + "old");
        succeed("profile create sso --token-file=~/token --addr " + other.address());
        var supplier = new Profiles(environment).read("sso").clientOptions().getTokenSupplier();

        Files.writeString(file, unsigned + "new\n");

        assertThat(Objects.requireNonNull(supplier).get().await()).isEqualTo(unsigned + "new");
    }

    @Test
    void currentProfileSuppliesTheAddressAndTheToken() {
        succeed("register t");

        assertThat(prod.received()).containsExactly(PROFILE_TOKEN, REGISTER);
    }

    @Test
    void tokenOfAProfileIsNotSentToAnAddressFromElsewhere() {
        succeed("register t --timeout 1m --addr " + other.address());
        environment.put("WALRUS_PROFILE", "prod");
        succeed("--addr " + other.address() + " register t");
        assertThat(fail("register t --profile prod --addr " + other.address()))
                .contains("must be among the addresses of profile prod");
        environment.put("WALRUS_ADDR", other.address());
        assertThat(fail("register t")).contains("WALRUS_ADDR and WALRUS_PROFILE are both set");
        environment.remove("WALRUS_PROFILE");
        succeed("register t --timeout 1m");

        assertThat(other.received()).containsExactly(REGISTER, REGISTER, REGISTER);
        assertThat(prod.received()).isEmpty();
    }

    @Test
    void profileFlagIgnoresTheEnvironment() {
        environment.putAll(Map.of("WALRUS_ADDR", other.address(), "WALRUS_TOKEN", "of-other"));

        succeed("--profile prod register t");
        succeed("register t");

        assertThat(prod.received()).containsExactly(PROFILE_TOKEN, REGISTER);
        assertThat(other.received()).containsExactly(new Command.Auth("of-other"), REGISTER);
    }

    @Test
    void flagOverridesTheEnvironmentWhichOverridesTheProfile() throws IOException {
        Files.writeString(home.resolve("a"), "of-variable");
        Files.writeString(home.resolve("b"), "of-flag");
        environment.put("WALRUS_TOKEN_FILE", "~/a");

        succeed("register t");
        succeed("register t --token-file ~/b");

        assertThat(prod.received())
                .containsExactly(
                        new Command.Auth("of-variable"),
                        REGISTER,
                        new Command.Auth("of-flag"),
                        REGISTER);
    }

    @Test
    void oneNodeOfAProfileCanBeSelected() {
        succeed("profile create both --use --addr " + prod.address() + "," + other.address());

        assertThat(fail("drain")).contains("select the node with --profile both --addr");
        succeed("drain --profile both --addr " + other.address());

        assertThat(other.received()).hasSize(1);
    }

    @Test
    void tlsFilesComeFromTheProfileOrTheClientVariablesButNotFromThoseOfANode() throws IOException {
        Path authority = Files.writeString(home.resolve("ca.pem"), "");
        environment.put("WALRUS_TLS_CA", authority.toString());
        succeed("register t");

        succeed("profile create tls --tls-ca ~/ca.pem --addr " + other.address());
        Files.delete(authority);
        environment.put("WALRUS_CLIENT_TLS_CA", "~/other.pem");

        assertThat(fail("register t")).contains("WALRUS_CLIENT_TLS_CA: cannot read");
        assertThat(fail("register t --profile tls"))
                .contains("'tls-ca' of profile tls: cannot read " + authority);
    }

    @Test
    void profilesAreListedShownReplacedAndDeleted() {
        assertThat(walrus("profile create prod --addr a:1").err()).contains("add --replace");
        succeed("profile create test --addr a:1");
        succeed("profile create test --replace --tls --addr b:2");

        assertThat(succeed("profile list"))
                .containsPattern("prod +yes +" + prod.address() + " +no +yes")
                .containsPattern("test +no +b:2 +yes +no");
        assertThat(new JsonObject(succeed("profile show -o json")).getString("token"))
                .isEqualTo("(hidden)");
        assertThat(succeed("profile show prod") + succeed("profile list -o json"))
                .doesNotContain("of-prod");

        succeed("profile use test");
        succeed("profile delete test");
        assertThat(fail("profile show")).contains("no profile is in use");
        assertThat(fail("profile use test")).contains("there is no profile test; use prod");
        assertThat(fail("profile delete ../prod")).contains("name must be");
        succeed("profile use prod");
        succeed("profile use --none");
        assertThat(succeed("profile list")).containsPattern("prod +no");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void onlyTheOwnerMayReadAToken() throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file())))
                .isEqualTo("rw-------");

        Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r--r--"));

        assertThat(fail("register t")).contains("chmod 600");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'addr':'a:1','token':swordfish}       | expected a value",
                "{'addr':'a:1','addr':'b:2'}            | already set",
                "{'addr':'a:1'} {}                      | expected the end",
                "{'addr':'a:1','tokn':'swordfish'}      | found 'tokn'",
                "{'addr':'a:1','token':['swordfish']}   | expected a string for 'token'",
                "{'token':'swordfish'}                  | expected the key 'addr'",
                "``                                     | expected a JSON object"
            })
    void editedProfileIsRefusedWithoutShowingItsToken(String json, String told) throws IOException {
        Files.writeString(file(), json.replace('\'', '"'));

        assertThat(fail("register t"))
                .contains(file().toString(), told)
                .doesNotContain("swordfish");
    }

    private Path file() {
        return home.resolve(".config/walrus/profiles/prod.json");
    }

    private String succeed(String line) {
        CliRun run = walrus(line);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    private String fail(String line) {
        CliRun run = walrus(line);
        assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.USAGE);
        return run.err();
    }

    private CliRun walrus(String line) {
        return new CliRun()
                .environment(environment)
                .with(new NodeDrainCommand())
                .runAsMain(line.split(" ", -1));
    }
}
