package io.walrus.metadata;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The cluster's object store, and the keys in it that no segment names.
 *
 * <p>A key is recorded before its object is written, and forgotten after the object is deleted. In
 * between, it is exactly one of these: an upload, a revoked upload, a segment's copy, or garbage.
 *
 * @param location a directory, or {@code s3://BUCKET/PREFIX}
 * @param owner the random name with which this cluster's keys begin. It writes no other key, so
 *     clusters can share a location
 * @param uploads the objects that are being written, by key
 * @param revoked the uploads that can no longer be published, but whose nodes may still write
 * @param garbage the objects that may be deleted, by key
 * @param formerOwners the owners of the clusters from which this one was recovered or copied
 * @param hasAdopted whether an operator has allowed this cluster to delete their objects too
 * @param claims what distinguishes this cluster from a copy with the same owner
 * @param deleting the garbage whose deletion may have begun, so that it can no longer be attached
 */
public record Tiering(
        String location,
        String owner,
        SortedMap<String, Upload> uploads,
        SortedMap<String, Upload> revoked,
        SortedMap<String, Garbage> garbage,
        List<String> formerOwners,
        boolean hasAdopted,
        StoreClaims claims,
        List<String> deleting) {
    /** The node that is writing an object, and the segment for which it does so. */
    public record Upload(int nodeId, long boot, SegmentId segment, long topicId, long generation) {}

    /** Why an object may be deleted. */
    public enum Garbage {
        /** Its upload was never published, and a request to write it may still be in flight. */
        ABANDONED,
        /** No segment names it any more. */
        EXPIRED,
        /**
         * It is a manifest whose segment was removed, so the objects that it lists have expired
         * too.
         */
        EXPIRED_WITH_PIECES
    }

    public Tiering {
        Objects.requireNonNull(location, "location");
        Objects.requireNonNull(owner, "owner");
        uploads = ClusterMetadata.shared(uploads);
        revoked = ClusterMetadata.shared(revoked);
        garbage = ClusterMetadata.shared(garbage);
        formerOwners = List.copyOf(formerOwners);
        Objects.requireNonNull(claims, "claims");
        deleting = List.copyOf(deleting);
    }

    /** Creates the state of a cluster that has recorded no deletion. */
    public Tiering(
            String location,
            String owner,
            SortedMap<String, Upload> uploads,
            SortedMap<String, Upload> revoked,
            SortedMap<String, Garbage> garbage,
            List<String> formerOwners,
            boolean hasAdopted,
            StoreClaims claims) {
        this(
                location,
                owner,
                uploads,
                revoked,
                garbage,
                formerOwners,
                hasAdopted,
                claims,
                List.of());
    }

    /** Creates the state of a cluster that has made no claim. */
    public Tiering(
            String location,
            String owner,
            SortedMap<String, Upload> uploads,
            SortedMap<String, Upload> revoked,
            SortedMap<String, Garbage> garbage,
            List<String> formerOwners,
            boolean hasAdopted) {
        this(
                location,
                owner,
                uploads,
                revoked,
                garbage,
                formerOwners,
                hasAdopted,
                StoreClaims.NONE);
    }

    /** Returns the state of a store to which the cluster has written nothing. */
    public static Tiering at(String location, String owner) {
        return new Tiering(
                location,
                owner,
                Collections.emptySortedMap(),
                Collections.emptySortedMap(),
                Collections.emptySortedMap(),
                List.of(),
                false);
    }

    /** Returns whether a key is from this cluster, and not from one that it replaces. */
    public boolean isBelowOwner(String key) {
        return isBelow(owner, key);
    }

    /**
     * Returns whether a key has the cluster's name, or a former one after an adoption. The nodes
     * delete no other key, and also spare those that a lost predecessor did not own.
     */
    public boolean owns(String key) {
        return isBelowOwner(key)
                || (hasAdopted && formerOwners.stream().anyMatch(former -> isBelow(former, key)));
    }

    /** Returns whether a key is an upload, a revoked one, or garbage. */
    public boolean has(String key) {
        return uploads.containsKey(key) || revoked.containsKey(key) || garbage.containsKey(key);
    }

    /**
     * Returns the keys that the metadata names, given all its topics. Manifests name further ones.
     */
    public Stream<String> keysWith(Collection<TopicMetadata> topics) {
        return Stream.concat(
                Stream.of(uploads.keySet(), revoked.keySet(), garbage.keySet())
                        .flatMap(Collection::stream),
                copiesOf(topics).map(RemoteCopy::key));
    }

    /** Returns whether the metadata names no key, so that the location may still change. */
    public boolean isUnusedBy(Collection<TopicMetadata> topics) {
        return keysWith(topics).findAny().isEmpty();
    }

    /** Returns the objects of all segments of these partitions, except for attached ones. */
    public static Stream<RemoteCopy> copiesOf(Collection<TopicMetadata> topics) {
        return topics.stream()
                .flatMap(topic -> topic.segments().stream())
                .flatMap(segment -> segment.remote().stream())
                .filter(copy -> !copy.isAttached())
                .map(RemoteCopy::object);
    }

    /** Returns the state for a recovered cluster, which can publish none of the running uploads. */
    public Tiering inheritedBy(String newOwner, boolean adopts) {
        return abandoned(uploads.keySet()).abandoned(revoked.keySet()).withOwner(newOwner, adopts);
    }

    /** The running uploads are only revoked, because their nodes may still be writing. */
    Tiering withOwner(String newOwner, boolean adopts) {
        Tiering ended = this;
        for (String key : uploads.keySet()) {
            ended = ended.withRevoked(key);
        }
        return new Tiering(
                location,
                newOwner,
                ended.uploads,
                ended.revoked,
                ended.garbage,
                Stream.concat(formerOwners.stream(), Stream.of(owner)).toList(),
                adopts,
                StoreClaims.NONE,
                deleting);
    }

    Tiering withClaims(StoreClaims next) {
        return new Tiering(
                location,
                owner,
                uploads,
                revoked,
                garbage,
                formerOwners,
                hasAdopted,
                next,
                deleting);
    }

    /** Records further deletions, and drops those of keys that are not garbage. */
    Tiering withDeleting(Collection<String> keys) {
        var next = new TreeSet<>(deleting);
        next.addAll(keys);
        next.retainAll(garbage.keySet());
        return new Tiering(
                location,
                owner,
                uploads,
                revoked,
                garbage,
                formerOwners,
                hasAdopted,
                claims,
                List.copyOf(next));
    }

    boolean mayWrite(String key) {
        return isBelowOwner(key) && !has(key);
    }

    private static boolean isBelow(String owner, String key) {
        return key.startsWith(owner + "/");
    }

    Tiering abandoned(Collection<String> keys) {
        Tiering next = this;
        for (String key : keys) {
            if (uploads.containsKey(key) || revoked.containsKey(key)) {
                next = next.withoutUpload(key).withGarbage(key, Garbage.ABANDONED);
            }
        }
        return next;
    }

    Tiering withRevoked(String key) {
        Upload upload = uploads.get(key);
        return upload == null
                ? this
                : with(
                        ClusterMetadata.without(uploads, key),
                        ClusterMetadata.with(revoked, key, upload),
                        garbage);
    }

    Tiering withUpload(String key, Upload upload) {
        return with(ClusterMetadata.with(uploads, key, upload), revoked, garbage);
    }

    Tiering withoutUpload(String key) {
        return with(
                ClusterMetadata.without(uploads, key),
                ClusterMetadata.without(revoked, key),
                garbage);
    }

    Tiering withGarbage(String key, Garbage reason) {
        return with(uploads, revoked, ClusterMetadata.with(garbage, key, reason));
    }

    Tiering withoutGarbage(Collection<String> keys) {
        SortedMap<String, Garbage> rest = garbage;
        for (String key : keys) {
            rest = ClusterMetadata.without(rest, key);
        }
        return with(uploads, revoked, rest).withDeleting(List.of());
    }

    private Tiering with(
            SortedMap<String, Upload> nextUploads,
            SortedMap<String, Upload> nextRevoked,
            SortedMap<String, Garbage> nextGarbage) {
        return new Tiering(
                location,
                owner,
                nextUploads,
                nextRevoked,
                nextGarbage,
                formerOwners,
                hasAdopted,
                claims,
                deleting);
    }
}
