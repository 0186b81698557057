package io.walrus.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A parsed {@code s3://BUCKET/PREFIX?NAME=VALUE}. Errors never quote the text, in case a user has
 * put a secret into it.
 *
 * @param prefix empty, or ending with a slash
 */
record S3Location(String bucket, String prefix, Map<Parameter, String> parameters) {
    private static final String SCHEME = "s3://";
    private static final String USE_VARIABLES =
            "credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in a profile";

    /** A key has at most 1,024 bytes, including the object's own name. */
    private static final int PREFIX_BYTES_MAX = 512;

    enum Parameter {
        PATH_STYLE("true|false", "true or false"),
        SSE("AES256|aws:kms|aws:kms:dsse", "AES256, aws:kms or aws:kms:dsse"),
        SSE_KMS_KEY_ID("[\\w:/.-]{1,2048}", "a key's id, alias or ARN, without percent-encoding"),

        /**
         * A write may take six times as long, and must end within the ten minutes after which a
         * node deletes an abandoned key.
         */
        TIMEOUT_SECONDS("[1-9]|[1-8][0-9]|90", "a number from 1 to 90"),

        /** For a server that accepts {@code If-None-Match}, but ignores it. */
        CONDITIONAL_WRITES("true|false", "true or false");

        private final String pattern;
        private final String expected;

        Parameter(String pattern, String expected) {
            this.pattern = pattern;
            this.expected = expected;
        }

        static Parameter named(String name) {
            for (Parameter parameter : values()) {
                if (parameter.toString().equals(name)) {
                    return parameter;
                }
            }
            throw new IllegalArgumentException(
                    "the location has an unknown parameter; expected one of %s, and %s"
                            .formatted(List.of(values()), USE_VARIABLES));
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    static S3Location parse(String text) {
        require(
                text.regionMatches(true, 0, SCHEME, 0, SCHEME.length()),
                "expected a directory or s3://BUCKET/PREFIX, got another kind of URL; a server's"
                        + " address belongs in AWS_ENDPOINT_URL");
        require(!text.contains("@"), "the location must not contain '@'; " + USE_VARIABLES);
        String[] pathAndQuery = text.substring(SCHEME.length()).split("\\?", 2);
        String[] path = pathAndQuery[0].split("/", 2);
        require(
                path[0].matches("[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]"),
                "expected a bucket name of 3 to 63 lowercase letters, digits, dots and hyphens"
                        + " after s3://; a server's address belongs in AWS_ENDPOINT_URL");
        return new S3Location(
                path[0],
                path.length == 1 ? "" : parsePrefix(path[1]),
                pathAndQuery.length == 1 ? Map.of() : parseQuery(pathAndQuery[1]));
    }

    Optional<String> get(Parameter parameter) {
        return Optional.ofNullable(parameters.get(parameter));
    }

    /** Returns the bucket's key for a key of the store. */
    String resolve(String key) {
        require(
                !key.startsWith("/") && !("/" + key + "/").contains("/../"),
                "expected a key below " + url() + ", got " + key);
        return prefix + key;
    }

    /** Returns the location without its parameters. */
    String url() {
        String path = bucket + "/" + prefix;
        return SCHEME + path.substring(0, path.length() - 1);
    }

    @Override
    public String toString() {
        return parameters.isEmpty()
                ? url()
                : parameters.entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(entry -> entry.getKey() + "=" + entry.getValue())
                        .collect(Collectors.joining("&", url() + "?", ""));
    }

    private static String parsePrefix(String path) {
        require(
                path.getBytes(UTF_8).length <= PREFIX_BYTES_MAX,
                "the location's prefix must have at most " + PREFIX_BYTES_MAX + " bytes");
        var prefix = new StringBuilder();
        for (String name : path.split("/", -1)) {
            require(
                    name.matches("(?!\\.\\.?$)[^#&\\\\\\p{Cntrl}]*"),
                    "the location's prefix must not contain #, &, \\, control characters, or"
                            + " the names '.' and '..'; parameters start with '?'");
            if (!name.isEmpty()) {
                prefix.append(name).append('/');
            }
        }
        return prefix.toString();
    }

    private static Map<Parameter, String> parseQuery(String query) {
        var found = new HashMap<Parameter, String>();
        for (String pair : query.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            Parameter parameter = Parameter.named(parts[0]);
            require(
                    parts.length == 2 && parts[1].matches(parameter.pattern),
                    "the location's " + parameter + " must be " + parameter.expected);
            require(
                    found.put(parameter, parts[1]) == null,
                    "the location sets " + parameter + " twice");
        }
        require(
                !found.containsKey(Parameter.SSE_KMS_KEY_ID)
                        || found.getOrDefault(Parameter.SSE, "").startsWith("aws:kms"),
                "the location's sse-kms-key-id needs sse=aws:kms");
        return Map.copyOf(found);
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }
}
