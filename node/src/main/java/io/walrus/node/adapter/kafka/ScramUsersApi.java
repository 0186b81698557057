package io.walrus.node.adapter.kafka;

import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.security.access.AccessRules;
import io.walrus.node.security.access.ScramUser;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.jspecify.annotations.Nullable;

/** Answers DescribeUserScramCredentials from this node's tokens file. */
final class ScramUsersApi {

    private ScramUsersApi() {}

    static KafkaApi of(Supplier<AccessRules> rules) {
        return KafkaApi.query(
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                0,
                0,
                request -> CompletableFuture.completedStage(describe(request, rules.get())));
    }

    private static DescribeUserScramCredentialsResponseData describe(
            KafkaRequest request, AccessRules rules) {
        var reply = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
        if (!request.rights().mayAdministerAll()) {
            return reply.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())
                    .setErrorMessage("describing users requires the 'admin' right on *");
        }
        List<UserName> asked =
                ((DescribeUserScramCredentialsRequest) request.body()).data().users();
        Map<String, Integer> mentions = new LinkedHashMap<>();
        if (asked == null || asked.isEmpty()) {
            rules.tokens().users().keySet().forEach(name -> mentions.put(name, 1));
        } else {
            asked.forEach(user -> mentions.merge(user.name(), 1, Integer::sum));
        }
        mentions.forEach(
                (name, count) ->
                        reply.results()
                                .add(resultOf(name, count, rules.tokens().users().get(name))));
        return reply;
    }

    private static DescribeUserScramCredentialsResult resultOf(
            String name, int mentions, @Nullable ScramUser user) {
        var result = new DescribeUserScramCredentialsResult().setUser(name).setErrorMessage(null);
        if (mentions > 1) {
            return result.setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                    .setErrorMessage("the request names this user more than once");
        }
        if (user == null) {
            return result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                    .setErrorMessage("the tokens file has no SCRAM user with this name");
        }
        for (var verifier : user.verifiers().entrySet()) {
            var info = new CredentialInfo().setIterations(verifier.getValue().iterations());
            info.setMechanism(ScramExchange.ofKafka(verifier.getKey()).type());
            result.credentialInfos().add(info);
        }
        return result;
    }
}
