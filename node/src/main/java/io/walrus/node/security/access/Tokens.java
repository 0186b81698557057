package io.walrus.node.security.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Which tokens there are and what they may do: the value of a tokens file.
 *
 * <pre>{@code
 * {"tokens": [{"name": "shop", "sha256": "…", "read": ["orders", "stock.*"], "write": ["orders"]}],
 *  "scram": {"shop": {"token": "…", "SCRAM-SHA-256": "…", "SCRAM-SHA-512": "…"}}}
 * }</pre>
 *
 * <p>The SCRAM users are outside the tokens' entries, because releases before 0.3.0 refuse an
 * unknown key in an entry but ignore one at the top.
 *
 * <p>Immutable; any thread.
 */
public final class Tokens {

    private static final ObjectMapper JSON = new ObjectMapper(JsonText.factory());
    private static final Set<String> KEYS =
            Set.of("name", "sha256", "read", "write", "admin", "transactions");
    private static final Tokens OPEN = withoutFile(false, () -> "");

    /** Limits the search for a user that a decoy can resemble. */
    private static final int MODELS_MAX = 100;

    /** One token. Each has ACLs of its own, because names need not be unique. */
    record Entry(String name, Rights rights) {}

    private final boolean wantsToken;
    private final boolean requiresLogin;
    private final Map<String, Entry> byHash;
    private final SortedMap<String, ScramUser> users;
    private final Map<String, Entry> byLogin = new HashMap<>();
    private final Map<Mechanism, ScramVerifier> decoyModels = new EnumMap<>(Mechanism.class);
    private final List<String> warnings;
    private final Supplier<String> decoyKey;

    private Tokens(
            boolean wantsToken,
            boolean requiresLogin,
            Map<String, Entry> byHash,
            SortedMap<String, ScramUser> users,
            List<String> warnings,
            Supplier<String> decoyKey) {
        this.wantsToken = wantsToken;
        this.requiresLogin = requiresLogin;
        this.byHash = Map.copyOf(byHash);
        this.users = Collections.unmodifiableSortedMap(users);
        this.warnings = List.copyOf(warnings);
        this.decoyKey = decoyKey;
        for (ScramUser user : users.values()) {
            user.verifiers().forEach(decoyModels::putIfAbsent);
            for (ScramVerifier verifier : user.verifiers().values()) {
                byLogin.put(
                        loginOf(user.name(), verifier),
                        Objects.requireNonNull(byHash.get(user.tokenHash())));
            }
        }
    }

    /** No tokens are needed, and all requests are allowed. */
    public static Tokens open() {
        return OPEN;
    }

    /**
     * Returns the value for a node that has no file, but whose options may still require a login.
     */
    public static Tokens withoutFile(boolean requiresLogin, Supplier<String> decoyKey) {
        return new Tokens(false, requiresLogin, Map.of(), new TreeMap<>(), List.of(), decoyKey);
    }

    /** Reads a tokens file whose user names need not be hidden. */
    public static Tokens parse(String json) {
        return parse(json, () -> "");
    }

    /**
     * Reads a tokens file.
     *
     * @param decoyKey a secret that all nodes share and keep across restarts, from which the salts
     *     of unknown SCRAM users are derived; it is not requested before a client logs in
     * @throws IllegalArgumentException saying what was expected and what is there
     */
    public static Tokens parse(String json, Supplier<String> decoyKey) {
        JsonNode file = treeOf(json);
        JsonNode tokens = file.path("tokens");
        require(tokens.isArray(), "an object with a 'tokens' array", json.isBlank() ? "" : "none");
        var byHash = new HashMap<String, Entry>();
        for (JsonNode token : tokens) {
            Entry entry = entryOf(token);
            Entry other = byHash.put(hashIn(token, "sha256", entry.name()), entry);
            require(
                    other == null,
                    "a different hash for each token",
                    entry.name() + " with the same hash as another token");
        }
        var warnings = new ArrayList<String>();
        for (Map.Entry<String, JsonNode> member : file.properties()) {
            if (!Set.of("tokens", "scram").contains(member.getKey())) {
                warnings.add(
                        "the key '%s' is ignored; expected 'tokens' or 'scram'"
                                .formatted(member.getKey()));
            }
        }
        SortedMap<String, ScramUser> users = usersOf(file.path("scram"), byHash.keySet(), warnings);
        return new Tokens(true, true, byHash, users, warnings, decoyKey);
    }

    /** Deleting a token's entry must revoke it, so a user that is left behind is not an error. */
    private static SortedMap<String, ScramUser> usersOf(
            JsonNode scram, Set<String> hashes, List<String> warnings) {
        require(
                scram.isMissingNode() || scram.isObject(),
                "an object for 'scram', with the user names as its keys",
                scram.getNodeType().name().toLowerCase(Locale.ROOT));
        var users = new TreeMap<String, ScramUser>();
        for (Map.Entry<String, JsonNode> member : scram.properties()) {
            ScramUser user = ScramUser.parse(member.getKey(), member.getValue());
            if (hashes.contains(user.tokenHash())) {
                users.put(user.name(), user);
            } else {
                warnings.add(
                        "the SCRAM user %s cannot log in, because its token is not listed"
                                .formatted(user.name()));
            }
        }
        return users;
    }

    private static JsonNode treeOf(String json) {
        try {
            JsonText.checkUnambiguous(json);
            return JSON.readTree(json);
        } catch (JsonProcessingException unreadable) {
            // The cause is left out, because its message quotes the file.
            throw new IllegalArgumentException(
                    "tokens file: expected JSON; " + JsonText.explain(unreadable));
        }
    }

    private static Entry entryOf(JsonNode token) {
        String name = token.path("name").asText("");
        require(
                !name.isBlank(),
                "a name for each token",
                token.isObject() ? "a token without a name" : "");
        var unknown = new ArrayList<String>();
        token.fieldNames().forEachRemaining(unknown::add);
        unknown.removeAll(KEYS);
        require(unknown.isEmpty(), "the keys " + sorted(KEYS) + " for " + name, "" + unknown);
        String user = Identity.TOKEN_PREFIX + name;
        var acls = new ArrayList<Acl>();
        // The adapters limit a token to the groups of its topics.
        acls.add(Acl.allow(user, Operation.ALL, Resource.GROUP, Acl.WILDCARD));
        for (Right right : Right.values()) {
            for (String pattern : patternsOf(name, token.path(right.word()), right)) {
                acls.addAll(right.aclsOf(user, pattern));
            }
        }
        return new Entry(name, new AclIndex(acls).rightsOf(Acl.USER_PREFIX + user, "", false));
    }

    private static List<String> patternsOf(String name, JsonNode list, Right right) {
        boolean isForIds = right == Right.TRANSACTIONS;
        require(
                list.isMissingNode() || list.isArray(),
                "an array of %s for '%s' of %s"
                        .formatted(isForIds ? "ids" : "topics", right.word(), name),
                list.getNodeType().name().toLowerCase(Locale.ROOT));
        var patterns = new ArrayList<String>();
        for (JsonNode pattern : list) {
            String text = pattern.asText("");
            require(
                    text.matches(isForIds ? "[^*]*\\*?" : "[A-Za-z0-9._-]*\\*?") && !text.isEmpty(),
                    (isForIds ? "a transactional id" : "a topic name")
                            + " or a prefix followed by * for "
                            + name,
                    "'" + text + "'");
            patterns.add(text);
        }
        return List.copyOf(patterns);
    }

    static String hashIn(JsonNode entry, String key, String name) {
        String hash = entry.path(key).asText("").toLowerCase(Locale.ROOT);
        require(
                hash.matches("[0-9a-f]{" + TokenHash.HEX_DIGITS + "}"),
                "64 hexadecimal digits in the '" + key + "' of " + name,
                hash.length() + " characters; use 'walrus token' to generate an entry");
        return hash;
    }

    private static List<String> sorted(Set<String> words) {
        return words.stream().sorted().toList();
    }

    static void require(boolean ok, String expected, String found) {
        if (!ok) {
            throw new IllegalArgumentException(
                    "tokens file: expected " + expected + ", found " + found);
        }
    }

    /** Returns whether the node has a tokens file. */
    public boolean wantsToken() {
        return wantsToken;
    }

    /** Returns whether the node requires a login, whatever the cluster's policy says. */
    public boolean requiresLogin() {
        return requiresLogin;
    }

    /** The SCRAM users whose tokens are listed, by name. */
    public SortedMap<String, ScramUser> users() {
        return users;
    }

    /** Describes the parts of the file that have no effect. */
    public List<String> warnings() {
        return warnings;
    }

    /**
     * Returns the verifier of a user. For an unknown user it returns a decoy, so that the login
     * takes the same steps and fails in the same way as with a wrong password.
     */
    public ScramVerifier verifierOf(String user, Mechanism mechanism) {
        return verifierOf(user, mechanism, AccessPolicy.NONE);
    }

    /** Likewise, with a decoy that resembles the policy's users if there are any. */
    ScramVerifier verifierOf(String user, Mechanism mechanism, AccessPolicy policy) {
        Optional<ScramVerifier> model =
                policy.users().values().stream()
                        .limit(MODELS_MAX)
                        .flatMap(
                                stored ->
                                        ScramVerifier.parse(
                                                mechanism,
                                                stored.getOrDefault(mechanism.saslName(), ""))
                                                .stream())
                        .findFirst()
                        .or(() -> Optional.ofNullable(decoyModels.get(mechanism)));
        ScramVerifier decoy = ScramVerifier.decoy(mechanism, decoyKey.get(), user, model);
        ScramUser known = users.get(user);
        return known == null ? decoy : known.verifiers().getOrDefault(mechanism, decoy);
    }

    /** Identifies a user with one password, so that a change of the password revokes it. */
    static String loginOf(String user, ScramVerifier verifier) {
        return user + "\n" + verifier.text();
    }

    /** Takes the hash of a token, or the result of {@link #loginOf}. */
    Optional<Entry> ofHash(String hash) {
        Entry ofToken = byHash.get(hash);
        return Optional.ofNullable(ofToken != null ? ofToken : byLogin.get(hash));
    }

    /** Returns the rights of each token that logs in as {@code token:NAME}. */
    public List<Rights> rightsOfUser(String user) {
        return byHash.values().stream()
                .filter(entry -> user.equals(Identity.TOKEN_PREFIX + entry.name()))
                .map(Entry::rights)
                .toList();
    }
}
