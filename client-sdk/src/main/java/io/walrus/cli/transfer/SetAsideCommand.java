package io.walrus.cli.transfer;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.Subcommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.client.Place;
import io.walrus.internal.store.AtomicFile;
import io.walrus.protocol.LossCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.report.ReportJson;
import io.walrus.report.SetAsideList;
import io.walrus.report.SetAsideList.Copy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code walrus node set-aside}: the entries that a returning node has, and the cluster has lost.
 */
@CommandLine.Command(
        name = "set-aside",
        description = {
            "List, export or delete the lost entries that the node at --addr still has.",
            "A node sets aside the entries that the cluster has lost and cannot take back, and a replica that differs from the others. It keeps them until you delete them, or until their segment is removed from its topic."
        },
        subcommands = {
            SetAsideCommand.ListCopies.class,
            SetAsideCommand.Export.class,
            SetAsideCommand.Delete.class
        })
// picocli sets the fields.
@SuppressWarnings("NullAway.Init")
public final class SetAsideCommand extends Subcommand.Parent {
    private static final String TOPIC = "A topic, or one of its partitions, as in orders@2.";

    /** What the subcommands have in common. */
    abstract static class OnCopies extends ServerCommand implements Runnable {
        ServerConnection connection;

        /** The copies as the node sent them, with any keys of a later release. */
        JsonArray rows;

        /** Whether the node has numbered a copy, which shows that it accepts those numbers. */
        private boolean namesCopies;

        /** Connects, and returns the node's copies of a topic, or of all topics for null. */
        List<Copy> copiesOf(@Nullable String topic) {
            CommandLine command = commandLine();
            String topics =
                    topic == null
                            ? LossCommand.ALL
                            : WalrusCommand.topicOrPartition(command, topic);
            connection = connectToOneNode();
            var copies = new ArrayList<Copy>();
            rows = new JsonArray();
            SetAsideList page;
            do {
                var request = new SetAsideRequest.ListSetAside(topics, copies.size());
                JsonObject json = connection.callForJson(request);
                rows.addAll(json.getJsonArray("copies"));
                page = ReportJson.read(json, SetAsideList.class);
                copies.addAll(page.copies());
            } while (copies.size() < page.count());
            namesCopies = copies.stream().anyMatch(copy -> copy.copy().isPresent());
            return copies;
        }

        Reply call(SetAsideRequest request, Copy copy) {
            long number = copy.copy().orElse(0);
            return connection.call(
                    namesCopies
                            ? Fields.NONE.with(KnownFields.SET_ASIDE_COPY, number).on(request)
                            : request);
        }
    }

    @CommandLine.Command(
            name = "list",
            description = "List the segments of which the node has set entries aside.",
            footer = {"", "OFFSETS also counts transaction markers, aborted records and holes."})
    static final class ListCopies extends OnCopies {
        @Mixin private FormatOption output;

        @Parameters(
                arity = "0..1",
                paramLabel = "TOPIC",
                description = TOPIC + " Default: all topics.")
        private @Nullable String topic;

        @Override
        public void run() {
            List<Copy> copies = copiesOf(topic);
            if (output.isJson()) {
                root().writeJson(rows);
            } else if (copies.isEmpty()) {
                root().note(nothingOf(topic));
            } else {
                root().writeLine(table(copies));
                root().note(
                                "Save them with 'walrus node set-aside export TOPIC FILE', and then run 'walrus node set-aside delete TOPIC'.");
            }
        }
    }

    @CommandLine.Command(
            name = "export",
            description = "Write a topic's set-aside entries to a file for 'walrus topic import'.")
    static final class Export extends OnCopies {
        @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC)
        private String topic;

        @Parameters(
                index = "1",
                paramLabel = "FILE",
                description =
                        "A new file, or - for standard output. A name that ends in .gz is compressed.")
        private String file;

        @Option(
                names = "--include-undecided",
                description =
                        "Also export the records of transactions whose outcome is not in the same segment. They may have been aborted.")
        private boolean includesUndecided;

        private long exported;
        private long undecided;
        private long damaged;

        @Override
        public void run() {
            List<Copy> copies = copiesOf(topic);
            if (copies.isEmpty()) {
                throw CliFailure.refused(
                        "this node has set aside no entries of %s, so nothing was written; 'walrus cluster health' names the nodes that have any"
                                .formatted(topic));
            }
            try {
                if (file.equals("-")) {
                    write(copies, root().streams().out());
                } else {
                    writeFile(copies, root().file(commandLine(), file));
                }
            } catch (IOException failure) {
                throw file.equals("-")
                        ? CliFailure.ofOutput(failure)
                        : CliFailure.refused(
                                "cannot write %s: %s".formatted(file, failure.getMessage()));
            }
            report(copies.get(0).isCompacted());
        }

        /** An existing file may be the only export of entries that have been deleted since. */
        private void writeFile(List<Copy> copies, Path path) throws IOException {
            if (Files.exists(path)) {
                throw CliFailure.misused(
                        file + " already exists, so nothing was written; choose a new file");
            }
            if (!Files.isDirectory(path.toAbsolutePath().resolveSibling("."))) {
                throw new IOException("its directory does not exist");
            }
            AtomicFile.write(path, ".partial", out -> write(copies, out));
        }

        private void write(List<Copy> copies, OutputStream target) throws IOException {
            OutputStream out = file.endsWith(".gz") ? new GZIPOutputStream(target) : target;
            for (Copy copy : copies) {
                for (long offset = copy.from(); offset < copy.end(); ) {
                    offset = writePage(copy, offset, out);
                }
            }
            if (out instanceof GZIPOutputStream zipped) {
                zipped.finish();
            }
            out.flush();
        }

        /** Returns the offset at which to continue. */
        private long writePage(Copy copy, long offset, OutputStream out) throws IOException {
            var read =
                    new SetAsideRequest.ReadSetAside(
                            copy.name(), copy.segment(), copy.generation(), offset);
            var page = (Reply.Batch) call(read, copy);
            Integer partition = copy.isPartitioned() ? copy.partition() : null;
            damaged += page.entries().get(0).getLong(0);
            for (Buffer entry : page.entries().subList(1, page.entries().size())) {
                if (entry.getByte(Long.BYTES) != 0 && !includesUndecided) {
                    undecided++;
                    continue;
                }
                var place = new Place(copy.segment(), entry.getLong(0));
                var stored = StoredRecord.decode(entry.slice(Long.BYTES + 1, entry.length()));
                writeLine(EntryLine.of(place, stored, partition).write().getBytes(), out);
                exported++;
            }
            return page.nextOffset();
        }

        private void writeLine(byte[] line, OutputStream out) throws IOException {
            if (file.equals("-")) {
                new EntryWriter(root().streams()).write(line, 0);
            } else {
                out.write(line);
                out.write('\n');
            }
        }

        private void report(boolean isCompacted) {
            root().note("Exported %s.".formatted(EntryWriter.counted(exported)));
            if (undecided > 0) {
                root().note(
                                "Left out %s of transactions whose outcome is unknown; --include-undecided exports such entries too."
                                        .formatted(EntryWriter.counted(undecided)));
            }
            if (isCompacted) {
                root().note(
                                "The topic is compacted, so an import into it would replace newer values and bring deleted keys back. Import into another topic, and compare the two.");
            }
            if (damaged > 0) {
                throw CliFailure.refused(
                        "the node's copy is damaged, so the export lacks up to %s; it has all the others"
                                .formatted(EntryWriter.counted(damaged)));
            }
        }
    }

    @CommandLine.Command(
            name = "delete",
            description = "Permanently delete a topic's set-aside entries from the node.")
    static final class Delete extends OnCopies {
        @Parameters(paramLabel = "TOPIC", description = TOPIC)
        private String topic;

        @Mixin private ChangeOptions change;

        @Override
        public void run() {
            List<Copy> copies = copiesOf(topic);
            if (copies.isEmpty()) {
                root().note(nothingOf(topic));
                return;
            }
            root().writeLine(table(copies));
            if (change.isDryRun()) {
                root().note("This was a dry run, so nothing was deleted.");
                return;
            }
            change.confirmation()
                    .require(
                            spec(),
                            "permanently deletes what may be the only copy of these entries");
            for (Copy copy : copies) {
                call(
                        new SetAsideRequest.DeleteSetAside(
                                copy.name(), copy.segment(), copy.generation()),
                        copy);
            }
            root().note("Deleted the set-aside entries of %s.".formatted(topic));
        }
    }

    private static String table(List<Copy> copies) {
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .numbers("SEGMENT")
                        .numbers("FROM")
                        .numbers("OFFSETS");
        copies.forEach(
                one -> table.row(one.name(), one.segment(), one.from(), one.end() - one.from()));
        return table.text();
    }

    private static String nothingOf(@Nullable String topic) {
        return "This node has set aside no entries" + (topic == null ? "." : " of " + topic + ".");
    }
}
