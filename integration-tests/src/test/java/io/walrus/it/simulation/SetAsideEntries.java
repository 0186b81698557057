package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.SetAsideRequest;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.report.ReportJson;
import io.walrus.report.SetAsideList;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads and deletes what one node has set aside, with the requests of {@code walrus node
 * set-aside}.
 */
record SetAsideEntries(Clients clients, Machine machine) {

    List<SetAsideList.Copy> copies(String topics) {
        var listing = (Reply.Json) ask(new SetAsideRequest.ListSetAside(topics, 0));
        return ReportJson.read(new JsonObject(listing.text()), SetAsideList.class).copies();
    }

    List<String> values(String topics) {
        var values = new ArrayList<String>();
        for (SetAsideList.Copy copy : copies(topics)) {
            for (long offset = copy.from(); offset < copy.end(); ) {
                var read =
                        new SetAsideRequest.ReadSetAside(
                                copy.name(), copy.segment(), copy.generation(), offset);
                var page = (Reply.Batch) ask(read, copy);
                long damaged = page.entries().get(0).getLong(0);
                if (damaged > 0) {
                    values.add(damaged + " damaged");
                }
                page.entries().stream().skip(1).forEach(entry -> values.add(valueOf(entry)));
                offset = page.nextOffset();
            }
        }
        return values;
    }

    void delete(String topics) {
        for (SetAsideList.Copy copy : copies(topics)) {
            ask(
                    new SetAsideRequest.DeleteSetAside(
                            copy.name(), copy.segment(), copy.generation()),
                    copy);
        }
    }

    private static String valueOf(Buffer entry) {
        return (entry.getByte(Long.BYTES) == 0 ? "" : "undecided ")
                + StoredRecord.decode(entry.slice(Long.BYTES + 1, entry.length()))
                        .record()
                        .payload();
    }

    private Reply ask(Command request, SetAsideList.Copy copy) {
        return ask(
                copy.copy()
                        .map(
                                number ->
                                        Fields.NONE
                                                .with(KnownFields.SET_ASIDE_COPY, (long) number)
                                                .on(request))
                        .orElse(request));
    }

    private Reply ask(Command request) {
        Reply reply = clients.await(clients.connect(machine).send(request));
        assertThat(reply).isNotInstanceOf(Reply.Err.class);
        return reply;
    }
}
