package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;

/** The rows of {@link Verb} for backups and restores. */
final class BackupVerbs {

    static final VerbRow<BackupCommand.Catalog> CATALOG =
            new VerbRow<>(
                    BackupCommand.Catalog.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "CATALOG <afterId>",
                    in -> new BackupCommand.Catalog(in.number()),
                    (catalog, out) -> out.number(catalog.afterId()));

    static final VerbRow<BackupCommand.Snapshot> SNAPSHOT =
            new VerbRow<>(
                    BackupCommand.Snapshot.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "SNAPSHOT <topic>",
                    in -> new BackupCommand.Snapshot(in.name()),
                    (snapshot, out) -> {});

    static final VerbRow<BackupCommand.Dump> DUMP =
            new VerbRow<>(
                    BackupCommand.Dump.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.BATCH,
                    "DUMP <topic> <segment> <offset> <maxBytes>",
                    in ->
                            new BackupCommand.Dump(
                                    in.name(), in.integer(), in.number(), in.integer()),
                    (dump, out) ->
                            out.number(dump.segment())
                                    .number(dump.offset())
                                    .number(dump.maxBytes()));

    static final VerbRow<BackupCommand.Digest> DIGEST =
            new VerbRow<>(
                    BackupCommand.Digest.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "DIGEST <topic> <segment> <offset> <count>",
                    in ->
                            new BackupCommand.Digest(
                                    in.name(), in.integer(), in.number(), in.integer()),
                    (digest, out) ->
                            out.number(digest.segment())
                                    .number(digest.offset())
                                    .number(digest.count()));

    static final VerbRow<BackupCommand.Restore> RESTORE =
            new VerbRow<>(
                    BackupCommand.Restore.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.OK,
                    "RESTORE <payload>",
                    in -> new BackupCommand.Restore(in.payload()),
                    (restore, out) -> out.payload(restore.step()));

    static final VerbRow<BackupCommand.Load> LOAD =
            new VerbRow<>(
                    BackupCommand.Load.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    Access.ADMIN_ON_ALL,
                    ReplyForm.JSON,
                    "LOAD <topic> <topicId> <replicas> <segment> <total> <offset> <count> <entries>",
                    in ->
                            new BackupCommand.Load(
                                    in.name(),
                                    in.number(),
                                    in.integer(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.records()),
                    (load, out) ->
                            out.word(load.partition())
                                    .number(load.topicId())
                                    .number(load.replicas())
                                    .number(load.segment())
                                    .number(load.total())
                                    .number(load.offset())
                                    .entries(load.entries()));

    private BackupVerbs() {}
}
