package io.walrus.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.walrus.client.Codec;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import kotlin.Pair;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which differences between a value and its copy the JSON codec refuses, and which it accepts. */
class JsonLossesTest {

    static class User {
        public String name = "ada";
        private boolean isBlocked;

        public boolean isBlocked() {
            return isBlocked;
        }

        User block() {
            isBlocked = true;
            return this;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof User user && name.equals(user.name);
        }

        @Override
        public int hashCode() {
            return name.hashCode();
        }
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    static final class LenientUser extends User {}

    record Team(Map<String, List<User>> roles) {}

    static final class Switch {
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        public boolean on = true;
    }

    static final class Account {
        public Set<String> tags = new LinkedHashSet<>(List.of("z", "a"));
        public Object amount = new BigDecimal("1.10");
        @JsonIgnore public String password = "";

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public int version;

        public boolean isProtected() {
            return !password.isEmpty();
        }

        public String getFirstTag() {
            return tags.iterator().next();
        }
    }

    static final class Ticking {
        private static int clock;
        private int skew = 1;

        public int getAge() {
            return skew + clock++;
        }
    }

    static final class WriteOnly {
        public final int cents;

        WriteOnly(int cents) {
            this.cents = cents;
        }
    }

    record Call(OffsetDateTime at, @JsonFormat(pattern = "yyyyMMdd HHmmXXX") OffsetDateTime end) {}

    record Price(long cents) {}

    record Order(List<Price> prices, Map<String, Integer> counts) {}

    record Marker() {}

    record Failed(String order, @Nullable Exception cause) {}

    static final class Contact {
        private String email = "Ada@X.org";
        private @Nullable String cachedDomain;

        public String getEmail() {
            return email;
        }

        public void setEmail(String email) {
            this.email = email.toLowerCase(Locale.ROOT);
        }

        public String getDomain() {
            if (cachedDomain == null) {
                cachedDomain = email.substring(email.indexOf('@') + 1);
            }
            return cachedDomain;
        }
    }

    static final class Trimming extends JsonDeserializer<String> {
        @Override
        public String deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            return parser.getText().trim();
        }
    }

    record Route(Pair<String, String> ends) {}

    @Test
    void everyValueIsCheckedAtEveryDepthWhateverEqualsSays() {
        Codec<Team> codec = Codec.json(Team.class);
        var second = new User();
        var team = new Team(Map.of("admins", List.of(new User(), second)));
        assertThat(codec.decode(codec.encode(team))).isEqualTo(team);

        second.block();

        assertThatThrownBy(() -> codec.encode(team))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'roles.admins.blocked' would be lost");
    }

    @Test
    void lossIsFoundWithoutAnUnknownField() {
        var user = new LenientUser();
        user.block();
        var off = new Switch();
        off.on = false;

        assertThatThrownBy(() -> Codec.json(LenientUser.class).encode(user))
                .hasMessageContaining("'blocked'");
        assertThatThrownBy(() -> Codec.json(Switch.class).encode(off)).hasMessageContaining("'on'");
    }

    @Test
    void storedFlagIsNotReadAsFalse() {
        Buffer stored = Json.encodeToBuffer(List.of(new User(), new User().block()));

        assertThatThrownBy(() -> Codec.json(User[].class).decode(stored))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'blocked' but cannot read it");
    }

    @Test
    void objectWithOnlyUnknownFieldsIsNotANewerVersion() {
        assertThatThrownBy(() -> decode(Price.class, "{'name':'ada'}"))
                .hasMessageContaining("any of the fields [cents], got one with [name]");
        assertThatThrownBy(() -> decode(Price[].class, "[{'cents':1},{'euros':2}]"))
                .hasMessageContaining("got one with [euros]");
        Codec<Map<String, List<Price>>> lists = Codec.json(new TypeReference<>() {});
        assertThatThrownBy(() -> lists.decode(Buffer.buffer("{\"a\":[{\"euros\":2}]}")))
                .hasMessageContaining("got one with [euros]");
    }

    @Test
    void nestedObjectMayHaveOnlyNewFields() {
        assertThat(decode(Order.class, "{'prices':[{'cents':1},{'tax':2}]}").prices())
                .containsExactly(new Price(1), new Price(0));
    }

    @Test
    void setterOrDeserializerMayNormalize() {
        var trimming = new SimpleModule().addDeserializer(String.class, new Trimming());
        Codec<Failed> trimmed =
                Codec.json(Failed.class, new ObjectMapper().registerModule(trimming));
        Codec<Contact> contacts = Codec.json(Contact.class);

        assertThat(contacts.decode(contacts.encode(new Contact())).getDomain()).isEqualTo("x.org");
        assertThat(trimmed.decode(trimmed.encode(new Failed("ada ", null))).order())
                .isEqualTo("ada");
    }

    @Test
    void setterMayNormalizeAFieldWhoseDefaultIsOmitted() {
        var mapper = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        mapper.setDefaultPropertyInclusion(JsonInclude.Include.NON_DEFAULT);
        Codec<Contact> codec = Codec.json(Contact.class, mapper);

        assertThat(codec.decode(codec.encode(new Contact())).getEmail()).isEqualTo("ada@x.org");
    }

    @Test
    void exceptionIsReadAsItsDeclaredClass() {
        Codec<Failed> codec = Codec.json(Failed.class);
        var failed = new Failed("o1", new IllegalStateException("no stock", new IOException("io")));

        assertThat(codec.decode(codec.encode(failed)).cause()).hasMessage("no stock");
    }

    @Test
    void addedFieldsStayReadable() {
        assertThat(
                        decode(
                                Order.class,
                                "{'tax':{'tax':1},'prices':[{},{'tax':1,'cents':2}],'counts':{'tax':3}}"))
                .isEqualTo(new Order(List.of(new Price(0), new Price(2)), Map.of("tax", 3)));
        assertThat(decode(Marker.class, "{'tax':1}")).isEqualTo(new Marker());
    }

    @Test
    void applicationMayAskToIgnoreAllFields() {
        var lenient = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

        assertThat(decode(LenientUser.class, "{'tax':1}").name).isEqualTo("ada");
        assertThat(Codec.json(Price.class, lenient).decode(Buffer.buffer("{\"tax\":1}")))
                .isEqualTo(new Price(0));
    }

    @Test
    void orderNotationAndComputedFieldsMayDiffer() {
        var account = new Account();
        account.password = "secret";
        account.version = 7;
        Codec<Account> codec = Codec.json(Account.class);

        assertThat(codec.encode(account)).isEqualTo(Json.encodeToBuffer(account));
        assertThat(codec.decode(codec.encode(account)).tags).containsExactly("a", "z");
    }

    @Test
    void getterMayDependOnAClock() {
        Codec<Ticking> codec = Codec.json(Ticking.class);

        assertThat(codec.decode(codec.encode(new Ticking()))).isNotNull();
    }

    @Test
    void mapperMayConvertTimesToUtc() {
        var mapper =
                new ObjectMapper()
                        .registerModule(new JavaTimeModule())
                        .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS);
        Codec<Call> codec = Codec.json(Call.class, mapper);
        var at = OffsetDateTime.parse("2026-03-01T12:30+05:30");

        assertThat(codec.decode(codec.encode(new Call(at, at))).at())
                .hasToString("2026-03-01T07:00Z");
    }

    @Test
    void classWithoutACreatorCanBeWrittenForOtherReaders() {
        Codec<WriteOnly> codec = Codec.json(WriteOnly.class);
        Buffer json = codec.encode(new WriteOnly(7));

        assertThat(Codec.json(Price.class).decode(json)).isEqualTo(new Price(7));
        assertThatThrownBy(() -> codec.decode(json)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void errorForAKotlinClassNamesTheMissingModule() {
        assertThatThrownBy(() -> Codec.json(Route.class).encode(new Route(new Pair<>("a", "b"))))
                .hasMessageContaining("jackson-module-kotlin");
        assertThatThrownBy(() -> decode(Route.class, "{'ends':{'first':'a','second':'b'}}"))
                .hasMessageContaining("jackson-module-kotlin");
    }

    private static <T> T decode(Class<T> type, String json) {
        return Codec.json(type).decode(Buffer.buffer(json.replace('\'', '"')));
    }
}
