package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Wire.Collected;
import io.walrus.protocol.internal.AskPacking;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.HashEntries;
import io.walrus.protocol.internal.KafkaFlush;
import io.walrus.protocol.internal.KafkaPin;
import io.walrus.protocol.internal.KeyRunCommand;
import io.walrus.protocol.internal.Quiesce;
import io.walrus.protocol.internal.RollSegment;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Size;

class RoundTripTest {

    @Property(tries = 500)
    void writtenCommandsAreReadBack(@ForAll("commands") List<Command> commands, @ForAll long seed) {
        Buffer stream = Buffer.buffer();
        commands.forEach(command -> CommandWriter.append(stream, command));
        RequestParser parser = new RequestParser(FrameParser.FRAME_BYTES_MAX);
        int cut = (int) Math.floorMod(seed, stream.length() + 1L);

        List<Request> first = parser.parse(stream.getBuffer(0, cut));
        List<Request> second = parser.parse(stream.getBuffer(cut, stream.length()));

        assertThat(first.size() + second.size()).isEqualTo(commands.size());
        assertThat(first).isEqualTo(commands.subList(0, first.size()));
        assertThat(second).isEqualTo(commands.subList(first.size(), commands.size()));
    }

    @Property(tries = 300)
    void anyCommandCarriesFields(@ForAll("command") Command command, @ForAll long value) {
        Field<Long> field = Field.number("value");
        Command sent = Fields.NONE.with(field, value).askingFor(Field.bytes("digest")).on(command);
        Buffer frame = Buffer.buffer();
        CommandWriter.append(frame, sent);

        List<Request> received = new RequestParser(FrameParser.FRAME_BYTES_MAX).parse(frame);

        assertThat(received).containsExactly(sent);
        assertThat(((Command) received.get(0)).unpinned()).isEqualTo(command.unpinned());
        assertThat(Fields.of(received.get(0)).get(field)).contains(value);
        assertThat(frame.length() - 4L).isLessThanOrEqualTo(CommandWriter.bodyBytesMax(sent));
    }

    @Property(tries = 500)
    void saidSizeOfACommandIsNeverTooSmall(@ForAll("command") Command command) {
        Buffer out = Buffer.buffer();
        CommandWriter.append(out, command);

        assertThat((long) out.length() - 4)
                .isLessThanOrEqualTo(CommandWriter.bodyBytesMax(command));
    }

    @Property(tries = 500)
    void writtenRepliesAreReadBack(@ForAll("answers") List<Answer> answers) {
        Buffer stream = Buffer.buffer();
        answers.forEach(answer -> ReplyWriter.append(stream, answer.reply));
        Collected found = new Collected();

        FrameParser.ofReplies().parse(stream, found);

        for (int i = 0; i < answers.size(); i++) {
            Buffer body = found.bodies.get(i);
            assertThat(ReplyParser.parse(answers.get(i).verb, body, 0, body.length()))
                    .isEqualTo(answers.get(i).reply);
        }
    }

    @Property(tries = 2_000)
    void randomBytesAreRefusedAndNeverThrow(@ForAll @Size(min = 1, max = 60) byte[] body) {
        Buffer bytes = Buffer.buffer(body);

        assertThat(new CommandParser().parse(bytes, 0, bytes.length())).isNotNull();
    }

    @Property(tries = 2_000)
    void randomArgumentsAreReadOrRefusedInAPrintableLine(
            @ForAll Verb verb, @ForAll("arguments") String arguments) {
        Request request = Wire.request(verb.name() + arguments);

        if (request instanceof CommandRefused refused) {
            assertThat(refused.message()).matches("[ -~]+");
        } else {
            assertThat(((Command) request).verb()).isEqualTo(verb);
        }
    }

    @Property(tries = 2_000)
    void randomRepliesAreReadOrMalformed(@ForAll Verb verb, @ForAll("replies") String body) {
        try {
            assertThat(Wire.reply(verb, body)).isNotNull();
        } catch (MalformedReplyException malformed) {
            assertThat(malformed).hasMessageContaining(verb.name());
        }
    }

    record Answer(Verb verb, Reply reply) {}

    @Provide
    Arbitrary<String> arguments() {
        return Arbitraries.strings()
                .withChars("t 019.-\0\u00ff\n")
                .ofMaxLength(30)
                .map(text -> " t" + text);
    }

    @Provide
    Arbitrary<String> replies() {
        return Combinators.combine(
                        Arbitraries.of("OK", "OK ", "ERR", "ERR ", "EMPTY", "{", "["),
                        Arbitraries.strings().withChars("1 0\0\1ABUNKOW").ofMaxLength(30))
                .as((head, tail) -> head + tail);
    }

    @Provide
    Arbitrary<List<Command>> commands() {
        return command().list().ofMaxSize(12);
    }

    @Provide
    Arbitrary<Command> command() {
        Arbitrary<Integer> segment = Arbitraries.integers().between(1, Integer.MAX_VALUE);
        Arbitrary<Long> offset = Arbitraries.longs().between(0, Long.MAX_VALUE);
        Arbitrary<Integer> bytes =
                Arbitraries.integers().between(1, FrameParser.FRAME_BYTES_MAX_CEILING);
        return Arbitraries.oneOf(
                name().map(Command.Register::new),
                Combinators.combine(name(), payload()).as(Command.Put::new),
                name().map(Command.Get::new),
                name().map(Command.State::new),
                Arbitraries.of(
                        new Command.Metrics(),
                        new Command.Health(),
                        new Command.Topics(),
                        new Command.Hello()),
                Combinators.combine(name(), segment, offset).as(Command.Fetch::new),
                Combinators.combine(name(), payload()).as(Command.Append::new),
                Combinators.combine(name(), payload().list().ofMinSize(1).ofMaxSize(9))
                        .as(Command.AppendBatch::new),
                Combinators.combine(name(), segment, payload()).as(Command.AppendTo::new),
                Combinators.combine(name(), segment, payload().list().ofMinSize(1).ofMaxSize(9))
                        .as(Command.BatchTo::new),
                Combinators.combine(
                                name(),
                                segment,
                                offset,
                                Arbitraries.longs().between(0, Range.SEQUENCE_MAX),
                                payload().list().ofMinSize(1).ofMaxSize(9))
                        .as(Command.AppendNumbered::new),
                Combinators.combine(
                                name(),
                                segment,
                                offset,
                                Arbitraries.longs().between(0, Range.SEQUENCE_MAX))
                        .as(Command.Find::new),
                Combinators.combine(name(), segment, offset, bytes).as(Command.Read::new),
                name().map(Command.Peek::new),
                name().map(Command.Cursors::new),
                Combinators.combine(name(), Arbitraries.integers().between(1, 2000), bytes)
                        .as(Command.GetBatch::new),
                Combinators.combine(name(), Arbitraries.integers().between(1, 2000), bytes)
                        .as(Command.GetCounted::new),
                Combinators.combine(name(), name()).as(Command.Cursor::new),
                Combinators.combine(name(), name(), segment, offset).as(Command.Commit::new),
                Combinators.combine(name(), name(), segment, offset, segment, offset)
                        .as(Command.Seek::new),
                Combinators.combine(name(), segment, offset).as(Command.Skip::new),
                name().map(topic -> new Command.Skip(topic, 0, 0)),
                Combinators.combine(name(), offset).as(Command.PlaceAt::new),
                Combinators.combine(name(), segment, offset).as(Command.PlaceIn::new),
                name().map(Command.Delete::new),
                name().map(Command.Roll::new),
                Combinators.combine(
                                name(),
                                Arbitraries.of(
                                        "at-most-once",
                                        "strictly-at-once",
                                        "at-least-once",
                                        "as-node"))
                        .as(Command.Reads::new),
                Arbitraries.of(
                        new Command.Drain(),
                        new Command.Remove(3, true),
                        new Command.Remove(1, false),
                        new Command.Undrain(),
                        new Command.Leave(true),
                        new Command.Leave(false)),
                Combinators.combine(
                                name(), segment, offset, Arbitraries.integers().between(0, 60_000))
                        .as(Command.Wait::new),
                groupCommand(),
                recordCommand(),
                Arbitraries.strings()
                        .ofMinLength(1)
                        .ofMaxLength(40)
                        .alpha()
                        .map(Command.Auth::new));
    }

    private static Arbitrary<Command> recordCommand() {
        Arbitrary<String> topic =
                Combinators.combine(name(), Arbitraries.of("", "@0", "@9999")).as(String::concat);
        Arbitrary<Integer> segment = Arbitraries.integers().between(1, Integer.MAX_VALUE);
        Arbitrary<Long> offset = Arbitraries.longs().between(0, Long.MAX_VALUE);
        Arbitrary<Integer> small = Arbitraries.integers().between(1, 2_000);
        return Arbitraries.oneOf(
                Combinators.combine(
                                topic,
                                Arbitraries.integers().between(0, Integer.MAX_VALUE),
                                offset,
                                Arbitraries.longs().between(0, Range.SEQUENCE_MAX),
                                RecordFormatTest.anyRecord()
                                        .map(RecordFormat::encode)
                                        .list()
                                        .ofMinSize(1)
                                        .ofMaxSize(4))
                        .as(RecordCommand.Append::new),
                Combinators.combine(
                                topic,
                                segment,
                                offset,
                                Arbitraries.longs().between(0, Range.SEQUENCE_MAX),
                                offset,
                                RecordFormatTest.anyRecord()
                                        .map(RecordFormat::encode)
                                        .map(List::of))
                        .as(RecordCommand.AppendIf::new),
                Combinators.combine(
                                topic,
                                segment,
                                offset,
                                Arbitraries.longs().between(0, Range.SEQUENCE_MAX),
                                Arbitraries.integers().between(0, Partition.COUNT_MAX),
                                offset,
                                RecordFormatTest.anyRecord()
                                        .filter(record -> record.key() != null)
                                        .map(RecordFormat::encode)
                                        .map(List::of))
                        .as(RecordCommand.AppendIfUnchanged::new),
                Combinators.combine(topic, segment, offset, small).as(RecordCommand.Read::new),
                Combinators.combine(topic, segment, offset, small).as(PlacedRead::new),
                Combinators.combine(
                                topic,
                                offset,
                                small,
                                Arbitraries.of("", " ", "a b").map(Buffer::buffer))
                        .as(RecordCommand.ReadKey::new),
                Combinators.combine(topic, offset).as(RecordCommand.Locate::new),
                topic.map(name -> new RecordCommand.Settle(name, 4)),
                topic.map(
                        name ->
                                new RecordCommand.History(
                                        new RecordCommand.ReadKey(
                                                name, 7, 99, Buffer.buffer("a key")))),
                Combinators.combine(topic, segment, offset).as(RecordCommand.OffsetOf::new),
                topic.map(RecordCommand.Offsets::new),
                topic.map(RecordCommand.Leader::new),
                Combinators.combine(topic, offset).as(RecordCommand.Trim::new),
                Combinators.combine(name(), small).as(RecordCommand.Partitions::new),
                Combinators.combine(name(), small)
                        .as(
                                (created, count) ->
                                        new RecordCommand.Create(
                                                created,
                                                count,
                                                3,
                                                Optional.of(Retention.EVERYTHING),
                                                count % 2 == 0
                                                        ? Map.of()
                                                        : Map.of(
                                                                "segment.ms",
                                                                "5",
                                                                "cleanup.policy",
                                                                "compact"))),
                topic.map(
                        name ->
                                new ConfigCommand(
                                        name,
                                        Map.of("cleanup.policy", "compact", "segment.ms", ""))),
                topic.map(UsageCommand::new),
                topic.map(name -> new RecordCommand.Count(name, 3, Long.MAX_VALUE)),
                Combinators.combine(
                                topic,
                                Arbitraries.of("id", "a b+é%/\n"),
                                segment,
                                offset,
                                Arbitraries.of(true, false))
                        .flatAs(RoundTripTest::ofTransactions),
                Combinators.combine(topic, segment, offset, offset, offset)
                        .as(TimestampCommand::new),
                topic.map(RecordCommand.Commits::new),
                offset.map(BackupCommand.Catalog::new),
                topic.map(LossCommand.Missing::new),
                Combinators.combine(topic, small).as(SetAsideRequest.ListSetAside::new),
                Combinators.combine(topic, segment, offset, offset)
                        .as(SetAsideRequest.ReadSetAside::new),
                Combinators.combine(topic, segment, offset).as(SetAsideRequest.DeleteSetAside::new),
                small.map(Command.Upgrade::new),
                Arbitraries.of(true, false).map(Command.ClaimStore::new),
                Combinators.combine(segment, offset).as(Quiesce::new),
                Combinators.combine(topic, offset, offset, offset).as(KeyRunCommand::new),
                topic.map(RecordCommand.DropKeyIndex::new),
                Combinators.combine(topic, segment, offset, offset).as(KafkaFlush::new),
                Combinators.combine(topic, segment, segment).as(KafkaPin::new),
                Arbitraries.just(new Command.HasObject("owner/1/0/1-1-ab", 7)),
                Arbitraries.just(new Command.ListPolicy("{\"a\": \"ö\"}")),
                Arbitraries.just(new Command.SetPolicy("{\"a\": \"ö\"}")),
                Arbitraries.just(new Command.CheckPolicy("{\"a\": \"ö\"}")),
                Arbitraries.of(true, false).map(Command.Scrub::new),
                small.map(count -> new LossCommand.GiveUp(LossCommand.ALL, count)),
                topic.map(BackupCommand.Snapshot::new),
                Combinators.combine(topic, segment, offset, small).as(BackupCommand.Dump::new),
                topic.map(BackupCommand.SnapshotExtended::new),
                topic.map(name -> new BackupCommand.Pause(name, 60_000)),
                topic.map(name -> new BackupCommand.Pause(name, 0))
                        .map(pause -> new BackupCommand.OwnedPause(pause, 7)),
                Combinators.combine(topic, segment, offset, small)
                        .as(BackupCommand.Dump::new)
                        .map(dump -> new BackupCommand.DumpCompacted(dump, 7)),
                Combinators.combine(topic, segment, small)
                        .as(
                                (name, number, count) ->
                                        new BackupCommand.Digest(name, number, 5, 9, count)),
                topic.map(
                        name ->
                                new BackupCommand.LoadCompacted(
                                        new BackupCommand.Load(
                                                name, 1, 3, 2, 9, 7, List.of(DumpedHoles.of(2))),
                                        4)),
                topic.map(
                                name ->
                                        new BackupCommand.Load(
                                                name, 1, 3, 2, 9, 7, List.of(DumpedHoles.of(2))))
                        .flatMap(
                                load ->
                                        Arbitraries.of(
                                                load.inForm(0, true), load.inForm(4, false))),
                topic.map(text -> new BackupCommand.Restore(Buffer.buffer(text))),
                Combinators.combine(topic, offset, segment)
                        .as(
                                (partition, id, number) ->
                                        new BackupCommand.Load(
                                                partition,
                                                id,
                                                3,
                                                number,
                                                9,
                                                7,
                                                List.of(Buffer.buffer("a b"), Buffer.buffer()))),
                topic.map(RecordCommand.SharedCursor::new),
                topic.map(RecordCommand.KafkaGroups::new),
                topic.map(KafkaCommand.KafkaReaders::new),
                Combinators.combine(topic, Arbitraries.of("", "g", " größe & co\n"))
                        .as(KafkaCommand.KafkaGroup::new),
                Combinators.combine(topic, segment).as(RecordCommand.Producers::new),
                Combinators.combine(topic, segment).as(RollSegment::new),
                Combinators.combine(topic, segment).as(AskPacking::new),
                Combinators.combine(topic, segment)
                        .as((name, number) -> new HashEntries(name, number, 2, 3, 4)),
                Combinators.combine(topic, segment, offset)
                        .as(
                                (name, number, count) ->
                                        new GenerationCommand.Copy(name, number, 4, count, 2)),
                Combinators.combine(topic, segment, offset)
                        .as(
                                (name, number, block) ->
                                        new GenerationCommand.Blocks(name, number, 4, block, 1)),
                Combinators.combine(topic, segment, offset)
                        .as(
                                (name, number, from) ->
                                        new GenerationCommand.Read(name, number, 4, from, 100, 1)),
                topic.map(
                        name -> new KafkaCommand.KafkaConfigs(name, List.of(Buffer.buffer("{}")))),
                topic.map(name -> new KafkaCommand.KafkaOffsets(name, Buffer.buffer("{}"))),
                topic.map(
                        name ->
                                new KafkaCommand.KafkaStore(
                                        name,
                                        new KafkaCommand.KafkaOffsets("t", Buffer.buffer("{}")))),
                Combinators.combine(topic, small)
                        .as(
                                (name, n) ->
                                        new GroupCommand.TakeRecords(
                                                new GroupCommand.Take(
                                                        name, "workers", n, n, n, n))),
                Combinators.combine(topic, small)
                        .as(
                                (name, n) ->
                                        new GroupCommand.TakeBatches(
                                                new GroupCommand.Take(name, "workers", n, n, n, 0),
                                                n,
                                                n)));
    }

    private static Arbitrary<Command> groupCommand() {
        Arbitrary<String> group = name().filter(name -> name.length() <= 64);
        Arbitrary<Integer> millis = Arbitraries.integers().between(1, 60_000);
        Arbitrary<List<Receipt>> receipts =
                Combinators.combine(
                                Arbitraries.integers().between(1, Integer.MAX_VALUE),
                                Arbitraries.longs().between(0, Long.MAX_VALUE),
                                Arbitraries.integers().between(1, Integer.MAX_VALUE),
                                Arbitraries.strings().ofMaxLength(Receipt.WHY_CHARS_MAX).alpha())
                        .as(Receipt::new)
                        .list()
                        .ofMinSize(1)
                        .ofMaxSize(9);
        return Arbitraries.oneOf(
                Combinators.combine(
                                name(),
                                group,
                                Arbitraries.integers().between(1, 2_000),
                                millis,
                                millis,
                                millis)
                        .as(GroupCommand.Take::new),
                Combinators.combine(name(), group, receipts).as(GroupCommand.Acknowledge::new),
                Combinators.combine(name(), group, millis, receipts).as(GroupCommand.GiveBack::new),
                Combinators.combine(name(), group, millis, receipts).as(GroupCommand.Excuse::new),
                Combinators.combine(name(), group, receipts).as(GroupCommand.Reject::new),
                Combinators.combine(name(), group, millis, receipts).as(GroupCommand.Extend::new),
                Combinators.combine(name(), group, name(), millis)
                        .filter((topic, set, dead, n) -> !dead.equals(topic))
                        .as(
                                (topic, set, dead, n) ->
                                        new GroupCommand.Set(topic, set, n, n, n, dead)),
                Combinators.combine(name(), group, name(), millis)
                        .filter((topic, set, dead, n) -> !dead.equals(topic))
                        .as(
                                (topic, set, dead, n) ->
                                        new GroupCommand.SetByKey(
                                                new GroupCommand.Set(topic, set, n, n, n, dead))),
                Combinators.combine(name(), group).as(GroupCommand.State::new),
                Combinators.combine(name(), group).as(GroupCommand.Redrive::new),
                Combinators.combine(
                                name(),
                                group,
                                Arbitraries.integers().greaterOrEqual(1),
                                Arbitraries.longs().greaterOrEqual(0))
                        .as(GroupCommand.Move::new),
                Combinators.combine(name(), group).as(RecordCommand.DeleteCursor::new),
                Combinators.combine(name(), group).as(GroupCommand.Delete::new),
                name().map(GroupCommand.Names::new));
    }

    @Provide
    Arbitrary<List<Answer>> answers() {
        Arbitrary<Long> offset = Arbitraries.longs().between(0, Long.MAX_VALUE);
        Arbitrary<Integer> segment = Arbitraries.integers().between(1, Integer.MAX_VALUE);
        Arbitrary<List<Buffer>> entries = payload().list().ofMaxSize(5);
        Arbitrary<Answer> answer =
                Arbitraries.oneOf(
                        Arbitraries.of(Verb.PUT, Verb.REGISTER, Verb.WAIT)
                                .map(verb -> new Answer(verb, Reply.ok())),
                        Arbitraries.of(Verb.GET, Verb.FETCH, Verb.READ, Verb.GETB, Verb.WAIT)
                                .map(verb -> new Answer(verb, Reply.empty())),
                        payload()
                                .map(payload -> new Answer(Verb.GET, new Reply.OkPayload(payload))),
                        Combinators.combine(offset, payload())
                                .as(
                                        (next, payload) ->
                                                new Answer(
                                                        Verb.FETCH,
                                                        new Reply.Fetched(next, payload))),
                        Combinators.combine(segment, offset)
                                .as(
                                        (number, first) ->
                                                new Answer(
                                                        Verb.APPEND,
                                                        new Reply.Place(number, first))),
                        Combinators.combine(segment, offset)
                                .as(
                                        (number, next) ->
                                                new Answer(
                                                        Verb.SKIP, new Reply.Place(number, next))),
                        entries.map(list -> new Answer(Verb.GETB, new Reply.Entries(list))),
                        Combinators.combine(segment, offset, entries)
                                .as(
                                        (number, next, list) ->
                                                new Answer(
                                                        Verb.READ,
                                                        new Reply.Batch(number, next, list))),
                        Arbitraries.of("{}", "[\"a\"]")
                                .map(text -> new Answer(Verb.STATE, new Reply.Json(text))),
                        Combinators.combine(
                                        Arbitraries.of(Verb.class),
                                        Arbitraries.of(ErrorCode.class)
                                                .filter(code -> code != ErrorCode.UNRECOGNISED),
                                        Arbitraries.strings().ascii().ofMaxLength(30))
                                .as(
                                        (verb, code, message) ->
                                                new Answer(verb, new Reply.Err(code, message))));
        return answer.list().ofMaxSize(12);
    }

    private static Arbitrary<String> name() {
        return Arbitraries.strings()
                .withCharRange('a', 'z')
                .withChars("AZ09._-")
                .ofMinLength(1)
                .ofMaxLength(TopicName.LENGTH_MAX)
                .filter(TopicName::isLegal);
    }

    private static Arbitrary<Buffer> payload() {
        return Arbitraries.bytes().array(byte[].class).ofMaxSize(200).map(Buffer::buffer);
    }

    private static Arbitrary<Command> ofTransactions(
            String topic, String id, int segment, long number, boolean flag) {
        var producer = new TransactionalProducer(id, number, segment % Short.MAX_VALUE);
        List<Buffer> records = List.of(RecordFormat.encode(TopicRecord.of("key", id)));
        return Arbitraries.of(
                new TransactionCommand.Init(id, 1_000),
                new TransactionCommand.Init(id, 1_000, Long.MAX_VALUE),
                new TransactionCommand.AppendRecords(
                        topic, segment, producer, flag, segment, records),
                new TransactionCommand.CommitCursor(topic, "name", segment, number, producer),
                new TransactionCommand.End(producer, flag),
                new TransactionCommand.Status(topic),
                new TransactionCommand.Check(topic),
                new TransactionCommand.ReadPast(
                        new PlacedRead(topic, 1, 2, 3), flag ? Set.of() : Set.of(4L, 5L)),
                new BatchCommand.Append(
                        topic, segment, number, number / 2, Optional.empty(), records.get(0)),
                new BatchCommand.Append(
                        topic,
                        0,
                        number,
                        segment,
                        Optional.of(new BatchCommand.Transactional(producer, flag)),
                        records.get(0)),
                new BatchCommand.Read(topic, segment, number, 1, 2, 3, 4, number, 2),
                new TransactionCommand.ListAll(),
                new TransactionCommand.Show(flag, flag ? "17" : id),
                new TransactionCommand.Abort(Math.max(1, number)),
                new GroupCommand.AcknowledgeInTransaction(
                        topic, "g", producer, List.of(new Receipt(1, 2, 3))),
                new TransactionCommand.Call(topic, records),
                new RecordCommand.CursorCall(topic, topic, number, "c", number, number, flag),
                new TransactionCommand.Mark(topic, number, flag),
                new TransactionCommand.Unfinished(topic, segment));
    }
}
