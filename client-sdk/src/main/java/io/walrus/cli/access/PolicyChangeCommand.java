package io.walrus.cli.access;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ChangeOptions;
import io.walrus.internal.Policy;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;

/** A command that tries its change first, so that it can warn and ask before anything is stored. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
abstract class PolicyChangeCommand extends PolicyCommand implements Runnable {
    private static final String LOCKOUT =
            "takes away your own right to manage users and ACLs, which only another administrator can give back";

    /**
     * A change that the node would accept.
     *
     * @param removal what a person must agree to; it completes a sentence that starts with "This"
     */
    record Plan(List<Policy.Change> requests, Policy.Effects effects, Optional<String> removal) {
        int existing() {
            return effects.existing();
        }
    }

    @Mixin private ChangeOptions options;

    final Plan planToSet(Policy policy) {
        return plan(List.of(new Policy.Change(policy, Policy.EMPTY, false)), Optional.empty());
    }

    final Plan planToRemove(List<Policy> batches, String removal) {
        return plan(
                batches.stream()
                        .map(batch -> new Policy.Change(Policy.EMPTY, batch, false))
                        .toList(),
                Optional.of(removal));
    }

    private Plan plan(List<Policy.Change> requests, Optional<String> removal) {
        PolicyCalls calls = calls();
        List<Policy.Effects> all =
                requests.stream()
                        .map(one -> calls.change(new Policy.Change(one.set(), one.remove(), true)))
                        .toList();
        return new Plan(
                requests,
                new Policy.Effects(
                        all.stream().mapToInt(Policy.Effects::existing).sum(),
                        all.stream().anyMatch(Policy.Effects::locksOut),
                        all.stream().flatMap(one -> one.warnings().stream()).toList()),
                removal);
    }

    /** Stores the change and prints {@code done}, unless this is a dry run. */
    final void apply(Plan plan, String done) {
        apply(plan, done, Optional.empty());
    }

    /**
     * Likewise. A generated password is the only text on standard output, so it can be redirected.
     */
    final void apply(Plan plan, String done, Optional<String> password) {
        ChangeOptions.warn(root(), plan.effects().warnings().stream());
        confirm(plan);
        JsonObject json = ReportJson.write(plan.effects()).put("dry_run", options.isDryRun());
        if (options.isDryRun()) {
            root().writeLine(
                            printsJson()
                                    ? JsonText.encode(json)
                                    : "The change is valid. Nothing was changed, because this is a dry run.");
            return;
        }
        plan.requests().forEach(calls()::change);
        if (printsJson()) {
            password.ifPresent(text -> json.put("password", text));
            root().writeJson(json);
        } else if (password.isPresent()) {
            root().writeLine(password.orElseThrow());
            root().note(done + " Keep the password, because it cannot be shown again.");
        } else {
            root().writeLine(done);
        }
    }

    private void confirm(Plan plan) {
        boolean locksOut = plan.effects().locksOut();
        if (locksOut && !options.isDryRun()) {
            options.confirmation().requireOfScript(spec(), LOCKOUT);
        }
        if (locksOut) {
            root().note("warning: this change " + LOCKOUT);
            options.confirm(root(), plan.removal().stream().map(effect -> "This " + effect + "."));
        } else if (!options.isDryRun()) {
            plan.removal().ifPresent(effect -> options.confirmation().askAtPrompt(root(), effect));
        }
    }
}
