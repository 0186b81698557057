package io.walrus.node.kafka;

import io.walrus.node.kafka.api.KafkaApi;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** The APIs that the listener offers. Immutable. */
final class ApiTable {

    /** The connection answers these itself, in all their versions. */
    private static final List<ApiKeys> OF_CONNECTION =
            List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    private final Map<ApiKeys, KafkaApi> apis = new EnumMap<>(ApiKeys.class);

    ApiTable(List<KafkaApi> rows) {
        for (KafkaApi row : rows) {
            if (apis.put(row.key(), row) != null) {
                throw new IllegalArgumentException(row.key() + " has two handlers");
            }
        }
    }

    Optional<KafkaApi> find(ApiKeys key, short version) {
        return Optional.ofNullable(apis.get(key))
                .filter(api -> api.versionMin() <= version && version <= api.versionMax());
    }

    /** A client that is newer than the node retries with a version that the reply lists. */
    ApiVersionsResponseData answer(ApiVersionsRequest request) {
        var reply = new ApiVersionsResponseData();
        if (request.hasUnsupportedRequestVersion()) {
            reply.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        } else if (!request.isValid()) {
            return reply.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        for (ApiKeys key : ApiKeys.values()) {
            KafkaApi api = apis.get(key);
            if (api != null) {
                reply.apiKeys().add(range(key, api.versionMin(), api.versionMax()));
            } else if (OF_CONNECTION.contains(key)) {
                reply.apiKeys().add(range(key, key.oldestVersion(), key.latestVersion()));
            }
        }
        return reply;
    }

    private static ApiVersion range(ApiKeys key, int min, int max) {
        return new ApiVersion()
                .setApiKey(key.id)
                .setMinVersion((short) min)
                .setMaxVersion((short) max);
    }
}
