package io.walrus.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What the event bus can carry, a topic can keep. */
class MessageBodiesTest {

    private final Vertx vertx = Vertx.vertx();
    private final MessageBodies bodies = new MessageBodies(vertx.eventBus());

    @AfterEach
    void closeVertx() {
        vertx.close();
    }

    static Stream<Object> everyKindThatVertxKnows() {
        return Stream.of(
                "text",
                "",
                Buffer.buffer("bytes"),
                new byte[] {1, 2},
                new JsonObject().put("a", 1),
                new JsonArray().add(1),
                1,
                2L,
                (short) 3,
                (byte) 4,
                5.5,
                6.5f,
                true,
                'c',
                BigInteger.TEN);
    }

    @ParameterizedTest
    @MethodSource("everyKindThatVertxKnows")
    void bodyComesBackAsItWas(Object body) {
        MessageBodies.Encoded encoded = bodies.encode(body, null);

        assertThat(bodies.decode(encoded.codec(), encoded.body())).isEqualTo(body);
    }

    @Test
    void nullAndReplyExceptionComeBackToo() {
        assertThat(bodies.decode("null", bodies.encode(null, null).body())).isNull();

        var failure = new ReplyException(ReplyFailure.RECIPIENT_FAILURE, 3, "refused");
        MessageBodies.Encoded encoded = bodies.encode(failure, null);
        assertThat(bodies.decode(encoded.codec(), encoded.body()))
                .isInstanceOfSatisfying(
                        ReplyException.class, read -> assertThat(read.failureCode()).isEqualTo(3));
    }

    @Test
    void knownBodiesAreText() {
        assertThat(bodies.encode(new JsonObject().put("eggs", 2), null).body())
                .hasToString("{\"eggs\":2}");
        assertThat(bodies.encode(17, null)).hasToString("Encoded[codec=int, body=17]");
    }

    @Test
    void registeredCodecsAreFoundByClassAndByName() {
        vertx.eventBus().registerDefaultCodec(Order.class, new OrderCodec("order"));
        vertx.eventBus().registerCodec(new OrderCodec("order2"));
        var order = new Order("eggs");

        for (String name : new String[] {null, "order2"}) {
            MessageBodies.Encoded encoded = bodies.encode(order, name);
            assertThat(encoded.codec()).isEqualTo(name == null ? "order" : name);
            assertThat(bodies.decode(encoded.codec(), encoded.body())).isEqualTo(order);
        }
    }

    @Test
    void whatHasNoCodecIsRefused() {
        assertThatThrownBy(() -> bodies.encode(new Order("eggs"), null))
                .hasMessageContaining("No message codec for type");
        assertThatThrownBy(() -> bodies.encode("eggs", "order"))
                .hasMessageContaining("no codec named order");
        assertThatThrownBy(() -> bodies.decode("order", Buffer.buffer()))
                .hasMessageContaining("register it with the Vert.x event bus");
        assertThatThrownBy(() -> bodies.encode("eggs", "string"))
                .hasMessageContaining("reserved by Vert.x");
        assertThatThrownBy(() -> bodies.decode("int", Buffer.buffer("x")))
                .hasMessageContaining("the codec int cannot decode");
    }

    private record Order(String what) {}

    private record OrderCodec(String name) implements MessageCodec<Order, Order> {

        @Override
        public void encodeToWire(Buffer buffer, Order order) {
            buffer.appendString(order.what());
        }

        @Override
        public Order decodeFromWire(int position, Buffer buffer) {
            return new Order(buffer.getString(position, buffer.length()));
        }

        @Override
        public Order transform(Order order) {
            return order;
        }

        @Override
        public byte systemCodecID() {
            return -1;
        }
    }
}
