package io.walrus.node.options;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The settings of one listener, which has a port for each protocol that it serves.
 *
 * @param name empty for the default listener
 */
public record ListenerOptions(
        String name, Port client, Port kafka, Tls tls, Set<LoginMethod> logins) {

    /**
     * One port of a listener.
     *
     * @param protocol the prefix of the port's settings: client or kafka
     * @param number 0 for a free port, or -1 if the listener does not serve the protocol
     */
    public record Port(
            String listener, String protocol, String host, int number, Advertised advertised) {
        public boolean exists() {
            return number >= 0;
        }

        public boolean isKafka() {
            return protocol.equals("kafka");
        }

        /** Returns how messages refer to the setting that determines the number. */
        public String numberSetting() {
            return setting(listener, protocol + "-port");
        }

        /** Returns how messages refer to the setting that determines the host. */
        public String hostSetting() {
            return setting(listener, listener.isEmpty() ? protocol + "-host" : "host");
        }

        /** Returns how messages refer to the port. */
        public String label() {
            return (isKafka() ? "Kafka port" : "client port")
                    + (listener.isEmpty() ? "" : " of listener '" + listener + "'");
        }
    }

    /** The paths of the PEM files, each of which is empty if there is no such file. */
    public record Tls(String cert, String key, String ca) {
        static final Tls NONE = new Tls("", "", "");

        public boolean isOn() {
            return !cert.isEmpty();
        }
    }

    public ListenerOptions {
        if (logins.contains(LoginMethod.CERTIFICATE) && tls.ca().isEmpty()) {
            throw new IllegalArgumentException(
                    "the login method 'certificate' requires an authority that verifies the certificates; set "
                            + (name.isEmpty() ? "--tls-ca" : "tls-ca"));
        }
    }

    /** Returns the default listener, from the node options of the same names. */
    public static ListenerOptions ofDefault(
            String clientHost,
            int clientPort,
            String clientAdvertise,
            String kafkaHost,
            int kafkaPort,
            String kafkaAdvertise,
            Tls tls,
            List<String> logins,
            boolean hasIssuer) {
        return new ListenerOptions(
                "",
                new Port(
                        "",
                        "client",
                        clientHost,
                        clientPort,
                        Advertised.parse("client", clientAdvertise, true)),
                new Port(
                        "",
                        "kafka",
                        kafkaHost.isEmpty() ? clientHost : kafkaHost,
                        kafkaPort,
                        Advertised.parse("kafka", kafkaAdvertise, false)),
                tls,
                ListenerText.logins(logins, hasIssuer));
    }

    public boolean isDefault() {
        return name.isEmpty();
    }

    /** Returns the ports that exist. */
    public List<Port> ports() {
        return Stream.of(client, kafka).filter(Port::exists).toList();
    }

    /** Returns how messages refer to a setting, which is a flag for the default listener. */
    public static String setting(String listener, String key) {
        return listener.isEmpty() ? "--" + key : "%s of listener '%s'".formatted(key, listener);
    }
}
