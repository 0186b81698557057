package io.walrus.node.adapter.kafka;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.adapter.kafka.api.KafkaApi;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** The APIs that the listener offers. Immutable. */
final class ApiTable {

    /** The connection answers these itself. */
    private static final List<ApiKeys> OF_CONNECTION =
            List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    /** Version 5 would promise to refuse a client that expects another node (KIP-1242). */
    private static final short API_VERSIONS_MAX = 4;

    private static final String TRANSACTION_VERSION = "transaction.version";

    /**
     * KIP-890: partitions join a transaction implicitly, and each transaction has its own epoch.
     */
    private static final short TRANSACTION_VERSION_MAX = 2;

    /** KIP-932: tools read this feature to find out whether share groups are enabled. */
    private static final String SHARE_VERSION = "share.version";

    private final IntSupplier featureLevel;
    private final Map<ApiKeys, KafkaApi> apis = new EnumMap<>(ApiKeys.class);

    ApiTable(List<KafkaApi> rows, IntSupplier featureLevel) {
        this.featureLevel = featureLevel;
        for (KafkaApi row : rows) {
            if (apis.put(row.key(), row) != null) {
                throw new IllegalArgumentException(row.key() + " has two handlers");
            }
        }
    }

    /** The newest version of a request that a connection parses. A handler may accept fewer. */
    static short newestOf(ApiKeys key) {
        return key == ApiKeys.API_VERSIONS ? API_VERSIONS_MAX : key.latestVersion();
    }

    Optional<KafkaApi> find(ApiKeys key, short version) {
        return Optional.ofNullable(apis.get(key))
                .filter(api -> api.versionMin() <= version && version <= api.versionMax());
    }

    /** A client that is newer than the node retries with a version that the reply lists. */
    ApiVersionsResponseData answer(ApiVersionsRequest request) {
        var reply = new ApiVersionsResponseData();
        if (request.hasUnsupportedRequestVersion()) {
            // Given the whole list, franz-go would not retry, so the node would never learn its
            // name.
            ApiKeys key = ApiKeys.API_VERSIONS;
            reply.apiKeys().add(range(key, key.oldestVersion(), newestOf(key)));
            return reply.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        }
        if (!request.isValid()) {
            return reply.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        for (ApiKeys key : ApiKeys.values()) {
            KafkaApi api = apis.get(key);
            if (api != null) {
                reply.apiKeys().add(range(key, api.versionMin(), api.versionMax()));
            } else if (OF_CONNECTION.contains(key)) {
                reply.apiKeys().add(range(key, key.oldestVersion(), newestOf(key)));
            }
        }
        return withFeatures(reply);
    }

    /** Clients keep the features with the highest epoch, and the feature level only rises. */
    private ApiVersionsResponseData withFeatures(ApiVersionsResponseData reply) {
        int level = featureLevel.getAsInt();
        if (level < FeatureLevel.RECOVERY) {
            return reply;
        }
        addFeature(reply, TRANSACTION_VERSION, TRANSACTION_VERSION_MAX);
        addFeature(reply, SHARE_VERSION, (short) 1);
        return reply.setFinalizedFeaturesEpoch(level);
    }

    private static void addFeature(ApiVersionsResponseData reply, String name, short version) {
        reply.supportedFeatures()
                .add(
                        new ApiVersionsResponseData.SupportedFeatureKey()
                                .setName(name)
                                .setMinVersion((short) 1)
                                .setMaxVersion(version));
        reply.finalizedFeatures()
                .add(
                        new ApiVersionsResponseData.FinalizedFeatureKey()
                                .setName(name)
                                .setMinVersionLevel(version)
                                .setMaxVersionLevel(version));
    }

    private static ApiVersion range(ApiKeys key, int min, int max) {
        return new ApiVersion()
                .setApiKey(key.id)
                .setMinVersion((short) min)
                .setMaxVersion((short) max);
    }
}
