package io.walrus.cli.access;

import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.internal.Policy;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reads and changes a cluster's users, ACLs and quotas. Each method blocks. */
public final class PolicyCalls {
    /** Covers the verb, and the keys around a policy. */
    private static final int HEADER_BYTES = 200;

    private final Function<Command, Reply> call;

    /**
     * @param call sends a repeatable request, and throws if it is refused
     */
    public PolicyCalls(Function<Command, Reply> call) {
        this.call = call;
    }

    /**
     * Returns the whole policy. It is read in pages, so it may have only a part of a concurrent
     * change.
     *
     * @param withVerifiers whether to include these secrets, which only an administrator may read
     */
    public Policy read(boolean withVerifiers) {
        return Policy.join(
                List.of(
                        read(Policy.Part.USERS, withVerifiers),
                        read(Policy.Part.ACLS, false),
                        read(Policy.Part.QUOTAS, false)));
    }

    public Policy read(Policy.Part part, boolean withVerifiers) {
        var pages = new ArrayList<Policy>();
        var query = new Policy.Query(part, Optional.empty(), Optional.empty(), withVerifiers);
        do {
            Policy page = ask(Command.ListPolicy::new, query, Policy.class);
            pages.add(page);
            Optional<String> user =
                    last(page.users())
                            .map(Policy.User::name)
                            .or(() -> last(page.quotas()).map(Policy.Quota::user));
            query = new Policy.Query(part, user, last(page.acls()), withVerifiers);
        } while (query.afterUser().isPresent() || query.afterAcl().isPresent());
        return Policy.join(pages);
    }

    /**
     * Adds a policy to the cluster's, and replaces the passwords and quotas that both have. It
     * skips users that were read without verifiers, and never turns enforcement off. Call it last,
     * because the policy may deny the caller further requests.
     */
    public void apply(Policy policy) {
        String caller = caller();
        List<Policy.User> users =
                policy.users().stream()
                        .filter(user -> !user.verifiers().containsValue(""))
                        .toList();
        // Denials precede grants, and whatever can lock the caller out goes into the last request.
        var items = new ArrayList<Policy>();
        policy.quotas().forEach(quota -> items.add(Policy.ofQuotas(List.of(quota))));
        items.addAll(aclItems(policy.acls().stream().filter(acl -> !isOfCluster(acl)), "deny"));
        items.addAll(userItems(users.stream().filter(user -> !user.name().equals(caller))));
        items.addAll(aclItems(policy.acls().stream().filter(PolicyCalls::isOfCluster), "deny"));
        items.addAll(userItems(users.stream().filter(user -> user.name().equals(caller))));
        if (policy.isEnforced().orElse(false)) {
            items.add(Policy.EMPTY.enforcing(true));
        }
        List<Policy> batches = batches(items);
        if (batches.size() > 1) {
            // A cluster that cannot enforce logins must refuse before anything is stored.
            change(new Policy.Change(batches.get(batches.size() - 1), Policy.EMPTY, true));
        }
        batches.forEach(batch -> change(new Policy.Change(batch, Policy.EMPTY, false)));
    }

    /** Returns the user name under which the node knows this client. */
    public String caller() {
        return check(new Policy.Question("", "", "alter", "cluster", "")).user();
    }

    /** Returns the requests that remove any number of ACLs. Those of the cluster come last. */
    List<Policy> removals(List<Policy.Rule> acls) {
        var items =
                new ArrayList<>(aclItems(acls.stream().filter(acl -> !isOfCluster(acl)), "allow"));
        items.addAll(aclItems(acls.stream().filter(PolicyCalls::isOfCluster), "allow"));
        return batches(items);
    }

    Policy.Effects change(Policy.Change change) {
        return ask(Command.SetPolicy::new, change, Policy.Effects.class);
    }

    Policy.Verdict check(Policy.Question question) {
        return ask(Command.CheckPolicy::new, question, Policy.Verdict.class);
    }

    private static boolean isOfCluster(Policy.Rule acl) {
        return acl.resource().equals("cluster");
    }

    private static List<Policy> aclItems(Stream<Policy.Rule> acls, String firstPermission) {
        return acls.sorted(Comparator.comparing(acl -> !acl.permission().equals(firstPermission)))
                .map(acl -> Policy.ofAcls(List.of(acl)))
                .toList();
    }

    private static List<Policy> userItems(Stream<Policy.User> users) {
        return users.map(user -> Policy.ofUsers(List.of(user))).toList();
    }

    /** Fills the requests from the end, so that the last items stay together. */
    private List<Policy> batches(List<Policy> items) {
        int bytesMax =
                Math.min(
                                FrameParser.FRAME_BYTES_MAX,
                                FrameLimit.of(call.apply(new Command.Hello())).bytesMax())
                        - HEADER_BYTES;
        var batches = new ArrayDeque<Policy>();
        int end = items.size();
        while (end > 0) {
            int start = end - 1;
            int bytes = bytesOf(items.get(start));
            while (start > 0 && (bytes += bytesOf(items.get(start - 1))) <= bytesMax) {
                start--;
            }
            batches.addFirst(Policy.join(items.subList(start, end)));
            end = start;
        }
        return List.copyOf(batches);
    }

    private static int bytesOf(Policy item) {
        return JsonText.toBuffer(ReportJson.write(item)).length();
    }

    private <R extends Record> R ask(
            Function<String, Command> verb, Record request, Class<R> reply) {
        return ServerConnection.report(
                call.apply(verb.apply(JsonText.encode(ReportJson.write(request)))), reply);
    }

    private static <T> Optional<T> last(List<T> items) {
        return items.isEmpty() ? Optional.empty() : Optional.of(items.get(items.size() - 1));
    }
}
