package io.walrus.cli.backup;

import io.walrus.internal.store.ObjectStores;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets a command's first parameter be a URL, although its type is {@link Path}. That type gives a
 * directory the checks and the shell completion of every other path, but cannot hold a URL.
 */
final class BucketArgument implements IParameterPreprocessor {

    private @Nullable String url;

    /** Returns the URL if the command was given one, and otherwise the directory. */
    static String locationOf(CommandSpec command, Path dir) {
        var argument = (BucketArgument) command.positionalParameters().get(0).preprocessor();
        return Objects.requireNonNullElse(argument.url, dir.toString());
    }

    @Override
    public boolean preprocess(
            Stack<String> args, CommandSpec command, ArgSpec parameter, Map<String, Object> info) {
        url = ObjectStores.isDirectory(args.peek()) ? null : args.pop();
        if (url != null) {
            args.push(".");
        }
        return false;
    }
}
