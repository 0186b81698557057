package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.protocol.BackupCommand;

/** The reply to {@link BackupCommand.Digest}. */
public record DigestReply(String sha256) implements JsonDocument {}
