package io.walrus.metadata.raft.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;

/**
 * Creates the directories that can hold password verifiers. The metadata directory itself keeps its
 * permissions, because it may be a mount point that belongs to another user.
 */
final class PrivateDirectory {
    private static final System.Logger LOG = System.getLogger(PrivateDirectory.class.getName());

    private PrivateDirectory() {}

    /** Creates a directory if it is missing, and removes the permissions of all but its owner. */
    static void create(Path directory) throws IOException {
        Files.createDirectories(directory);
        var view = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        if (view == null) {
            return;
        }
        try {
            var permissions = new HashSet<>(view.readAttributes().permissions());
            if (permissions.retainAll(PosixFilePermissions.fromString("rwx------"))) {
                view.setPermissions(permissions);
            }
        } catch (IOException refused) {
            // Some file systems have fixed permissions, which must not keep a node from starting.
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot restrict {0} to its owner, so other accounts may be able to read the metadata: {1}",
                    directory,
                    refused.toString());
        }
    }
}
