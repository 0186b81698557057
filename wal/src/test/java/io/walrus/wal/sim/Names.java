package io.walrus.wal.sim;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which names lead to which files: as programs see it, and as the disk holds it. Changes wait until
 * a directory of theirs is synced; a crash loses any of them. The disk's lock guards it.
 */
final class Names {

    /** A file, or a directory (null contents). */
    record Node(Contents contents) {
        boolean isDirectory() {
            return contents == null;
        }
    }

    /** A change that is not durable: one name gone, one name there, or both in one step. */
    private record Change(Path gone, Path there, Node node) {
        boolean isIn(Path dir) {
            return gone != null && dir.equals(gone.getParent())
                    || there != null && dir.equals(there.getParent());
        }

        void apply(SortedMap<Path, Node> names) {
            if (gone != null) {
                removeTree(names, gone);
            }
            if (there != null) {
                names.put(there, node);
            }
        }
    }

    private static void removeTree(SortedMap<Path, Node> names, Path gone) {
        Node node = names.remove(gone);
        if (node != null && node.isDirectory()) {
            // What is left in it by name is in no directory that ever comes back.
            near(names, gone).keySet().removeIf(path -> path.startsWith(gone));
        }
    }

    /** Returns a small range of the names that includes everything below a directory. */
    private static SortedMap<Path, Node> near(SortedMap<Path, Node> names, Path dir) {
        // Both kinds of separator sort before the tilde.
        return dir.getNameCount() == 0
                ? names
                : names.subMap(dir, dir.resolveSibling(dir.getFileName() + "~"));
    }

    private final SortedMap<Path, Node> live = new TreeMap<>();
    private final SortedMap<Path, Node> stored = new TreeMap<>();
    private final List<Change> pending = new ArrayList<>();

    /** The distinct files that have a name; null if the names have changed since it was built. */
    private Contents[] files;

    long usedBytes() {
        if (files == null) {
            files =
                    live.values().stream()
                            .filter(node -> !node.isDirectory())
                            .map(Node::contents)
                            .distinct()
                            .toArray(Contents[]::new);
        }
        long used = 0;
        for (Contents file : files) {
            used += file.spaceBytes();
        }
        return used;
    }

    Node get(Path path) {
        return path.getNameCount() == 0 ? new Node(null) : live.get(path);
    }

    SortedMap<Path, Node> all() {
        return live;
    }

    List<String> list(Path dir) {
        return near(live, dir).keySet().stream()
                .filter(path -> path.getNameCount() == dir.getNameCount() + 1)
                .filter(path -> path.startsWith(dir))
                .map(path -> path.getFileName().toString())
                .sorted()
                .toList();
    }

    void add(Path path, Node node) {
        change(new Change(null, path, node));
    }

    void remove(Path path) {
        change(new Change(path, null, null));
    }

    /** Removes a tree at once and durably, together with the pending changes in it. */
    void erase(Path root) {
        files = null;
        live.keySet().removeIf(path -> path.startsWith(root));
        stored.keySet().removeIf(path -> path.startsWith(root));
        pending.replaceAll(
                change ->
                        change.there != null && change.there.startsWith(root)
                                ? new Change(change.gone, null, null)
                                : change);
        pending.removeIf(change -> change.gone == null && change.there == null);
    }

    void rename(Path from, Path to) {
        change(new Change(from, to, live.get(from)));
    }

    private void change(Change change) {
        files = null;
        change.apply(live);
        pending.add(change);
    }

    void sync(Path dir) {
        for (var each = pending.iterator(); each.hasNext(); ) {
            Change change = each.next();
            if (change.isIn(dir)) {
                change.apply(stored);
                each.remove();
            }
        }
    }

    /**
     * Some changes reach the disk by themselves, as they may at any time; of one name, in order.
     *
     * @param inOrder whether all changes in one directory keep their order too
     */
    void storeSome(Random chance, double share, boolean inOrder) {
        var waiting = new HashSet<Path>();
        for (var each = pending.iterator(); each.hasNext(); ) {
            Change change = each.next();
            Path gone = inOrder && change.gone != null ? change.gone.getParent() : change.gone;
            Path there = inOrder && change.there != null ? change.there.getParent() : change.there;
            boolean isFree = !waiting.contains(gone) && !waiting.contains(there);
            if (isFree && chance.nextDouble() < share) {
                change.apply(stored);
                each.remove();
            } else {
                waiting.add(gone);
                waiting.add(there);
                waiting.remove(null);
            }
        }
    }

    /** What a restarted machine finds: stored names whose directories are stored too. */
    Names afterPowerCut() {
        var after = new Names();
        var survivors = new IdentityHashMap<Contents, Node>();
        stored.forEach(
                (path, node) -> {
                    Path parent = path.getParent();
                    if (parent.getNameCount() == 0 || after.live.containsKey(parent)) {
                        after.add(
                                path,
                                node.isDirectory()
                                        ? node
                                        : survivors.computeIfAbsent(
                                                node.contents,
                                                old -> new Node(old.afterPowerCut())));
                    }
                });
        after.stored.putAll(after.live);
        after.pending.clear();
        return after;
    }

    /** The same names and files, what is pending still pending. */
    Names copy() {
        var copy = new Names();
        var twins = new HashMap<Node, Node>();
        live.forEach((path, node) -> copy.live.put(path, twin(node, twins)));
        stored.forEach((path, node) -> copy.stored.put(path, twin(node, twins)));
        for (Change change : pending) {
            copy.pending.add(
                    new Change(
                            change.gone,
                            change.there,
                            change.node == null ? null : twin(change.node, twins)));
        }
        return copy;
    }

    private static Node twin(Node node, Map<Node, Node> twins) {
        return node.isDirectory()
                ? node
                : twins.computeIfAbsent(node, old -> new Node(old.contents.copy()));
    }
}
