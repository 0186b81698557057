package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ChangeAccess.Credential;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.security.access.ScramUser;
import io.walrus.node.security.access.ScramVerifier;
import io.walrus.node.security.access.ScramVerifier.Mechanism;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Answers DescribeUserScramCredentials and AlterUserScramCredentials. The users of this node's
 * tokens file are listed with those of the cluster, but cannot be changed.
 */
final class ScramUsersApi {
    /** What a request asks for one user, which succeeds or fails as a whole. */
    private record Alteration(
            String user,
            List<ScramCredentialDeletion> deletions,
            List<ScramCredentialUpsertion> upsertions) {
        Alteration(String user) {
            this(user, new ArrayList<>(), new ArrayList<>());
        }
    }

    private final KafkaServices services;

    ScramUsersApi(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<DescribeUserScramCredentialsResponseData> describe(KafkaRequest request) {
        var reply = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
        return new AccessCalls(services, request)
                .currentPolicy(Operation.DESCRIBE, "describing users")
                .thenApply(policy -> reply.setResults(descriptionsOf(request, policy)))
                .exceptionally(
                        failure -> {
                            ApiError error = RequestParts.errorOf(failure);
                            return reply.setErrorCode(error.error().code())
                                    .setErrorMessage(error.message());
                        });
    }

    private static List<DescribeUserScramCredentialsResult> descriptionsOf(
            KafkaRequest request, AccessPolicy policy) {
        Map<String, ScramUser> ofFile = request.rights().gate().control().rules().tokens().users();
        List<UserName> asked = request.data(DescribeUserScramCredentialsRequestData.class).users();
        Map<String, Integer> mentions = new LinkedHashMap<>();
        if (asked == null || asked.isEmpty()) {
            ofFile.keySet().forEach(name -> mentions.put(name, 1));
            policy.users().keySet().forEach(name -> mentions.put(name, 1));
        } else {
            asked.forEach(user -> mentions.merge(user.name(), 1, Integer::sum));
        }
        var results = new ArrayList<DescribeUserScramCredentialsResult>();
        mentions.forEach(
                (name, count) -> {
                    ScramUser user = ofFile.get(name);
                    results.add(
                            descriptionOf(
                                    name,
                                    count,
                                    user == null ? verifiersOf(name, policy) : user.verifiers()));
                });
        return results;
    }

    private static DescribeUserScramCredentialsResult descriptionOf(
            String name, int mentions, Map<Mechanism, ScramVerifier> verifiers) {
        var result = new DescribeUserScramCredentialsResult().setUser(name).setErrorMessage(null);
        if (mentions > 1) {
            return result.setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                    .setErrorMessage("the request names this user more than once");
        }
        if (verifiers.isEmpty()) {
            return result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code())
                    .setErrorMessage("there is no SCRAM user with this name");
        }
        for (var verifier : verifiers.entrySet()) {
            var info = new CredentialInfo().setIterations(verifier.getValue().iterations());
            info.setMechanism(
                    ScramMechanism.fromMechanismName(verifier.getKey().saslName()).type());
            result.credentialInfos().add(info);
        }
        return result;
    }

    CompletionStage<AlterUserScramCredentialsResponseData> alter(KafkaRequest request) {
        var data = request.data(AlterUserScramCredentialsRequestData.class);
        Map<String, Alteration> byUser = new LinkedHashMap<>();
        for (ScramCredentialDeletion one : data.deletions()) {
            byUser.computeIfAbsent(one.name(), Alteration::new).deletions().add(one);
        }
        for (ScramCredentialUpsertion one : data.upsertions()) {
            byUser.computeIfAbsent(one.name(), Alteration::new).upsertions().add(one);
        }
        var calls = new AccessCalls(services, request);
        return calls.currentPolicy(Operation.ALTER, "changing users")
                .thenCompose(
                        policy ->
                                calls.changeEach(
                                        byUser.values(), one -> changeOf(one, policy), false))
                .thenApply(ScramUsersApi::replyOf);
    }

    private static ChangeAccess changeOf(Alteration alteration, AccessPolicy policy) {
        String user = alteration.user();
        var credentials = new ArrayList<Credential>();
        for (ScramCredentialDeletion deletion : alteration.deletions()) {
            Mechanism mechanism = mechanismOf(deletion.mechanism());
            if (!verifiersOf(user, policy).containsKey(mechanism)) {
                throw new ResourceNotFoundException(
                        "the cluster stores no %s password of this user"
                                .formatted(mechanism.saslName()));
            }
            credentials.add(new Credential(user, mechanism.saslName(), Optional.empty()));
        }
        alteration.upsertions().forEach(upsertion -> credentials.add(credentialOf(upsertion)));
        if (credentials.stream().map(Credential::mechanism).distinct().count()
                < credentials.size()) {
            throw new DuplicateResourceException(
                    "the request changes a password of this user more than once");
        }
        return ChangeAccess.ofCredentials(credentials);
    }

    private static Credential credentialOf(ScramCredentialUpsertion given) {
        Mechanism mechanism = mechanismOf(given.mechanism());
        try {
            var verifier =
                    ScramVerifier.ofSalted(
                            mechanism, given.saltedPassword(), given.salt(), given.iterations());
            return new Credential(given.name(), mechanism.saslName(), Optional.of(verifier.text()));
        } catch (IllegalArgumentException invalid) {
            throw new UnacceptableCredentialException(invalid.getMessage());
        }
    }

    private static Mechanism mechanismOf(byte type) {
        Optional<Mechanism> known = Mechanism.named(ScramMechanism.fromType(type).mechanismName());
        if (known.isEmpty()) {
            throw new UnsupportedSaslMechanismException(
                    "expected SCRAM-SHA-256 or SCRAM-SHA-512, got mechanism " + type);
        }
        return known.get();
    }

    private static AlterUserScramCredentialsResponseData replyOf(
            Map<Alteration, ApiError> outcomes) {
        var reply = new AlterUserScramCredentialsResponseData();
        outcomes.forEach(
                (alteration, outcome) -> {
                    var result = new AlterUserScramCredentialsResult().setUser(alteration.user());
                    result.setErrorCode(outcome.error().code()).setErrorMessage(outcome.message());
                    reply.results().add(result);
                });
        return reply;
    }

    private static Map<Mechanism, ScramVerifier> verifiersOf(String user, AccessPolicy policy) {
        Map<String, String> stored = policy.users().getOrDefault(user, Map.of());
        var verifiers = new EnumMap<Mechanism, ScramVerifier>(Mechanism.class);
        for (Mechanism mechanism : Mechanism.values()) {
            ScramVerifier.parse(mechanism, stored.getOrDefault(mechanism.saslName(), ""))
                    .ifPresent(verifier -> verifiers.put(mechanism, verifier));
        }
        return verifiers;
    }
}
