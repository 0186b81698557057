package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the objects below {@code OWNER/claims/} mean for a cluster. Only their keys matter:
 *
 * <pre>
 * NUMBER-TOKEN     a claim that some cluster with this name has committed
 * objection-FROM   another cluster needs objects that this owner could delete
 * heir-NAME        the cluster NAME has adopted this owner's objects
 * </pre>
 *
 * No cluster overwrites what another one has said, so the store needs no conditional writes.
 *
 * @param keys the keys below some or all of {@link #prefixesOf}, including the owner's own
 */
public record ClaimListing(Tiering tiering, List<String> keys) {
    private static final Pattern CLAIM = Pattern.compile("[^/]+/claims/(\\d{1,18})-[0-9a-z]+");
    private static final Pattern HEIR = Pattern.compile("[^/]+/claims/heir-([0-9a-z-]+)");

    /**
     * Lists the clusters that have adopted an owner's objects, with the owner's location if any.
     */
    public static List<String> heirsOf(ObjectStore store, String owner) throws IOException {
        String location = owner.substring(0, owner.indexOf(RemoteCopy.LOCATION_END) + 1);
        return store.list(prefixOf(owner)).stream()
                .flatMap(item -> heirIn(RemoteCopy.withoutLocation(item.key())))
                .map(location::concat)
                .toList();
    }

    static String prefixOf(String owner) {
        return owner + "/claims/";
    }

    /**
     * Returns the prefixes of all owners whose objects the cluster may have adopted, and its own.
     */
    static List<String> prefixesOf(Tiering tiering) {
        Stream<String> former =
                tiering.hasAdopted() ? tiering.formerOwners().stream() : Stream.empty();
        return Stream.concat(Stream.of(tiering.owner()), former)
                .map(ClaimListing::prefixOf)
                .toList();
    }

    /** Returns the former names whose objects the cluster may delete. */
    private List<String> adopted() {
        return OwnerNames.adoptedBy(
                tiering, (former, heir) -> keys.contains(noticeTo(former, heir)));
    }

    /** Returns whether the cluster may delete a key once it is garbage. */
    boolean owns(String key) {
        return tiering.isBelowOwner(key)
                || adopted().stream().anyMatch(former -> key.startsWith(former + "/"));
    }

    /**
     * Returns whether another cluster has made a claim under this one's name.
     *
     * <p>A write that was delayed for long may bring back a claim that the metadata has forgotten.
     * That is harmless beside a recent one, because any other author would see the latter and stop.
     */
    public boolean hasForeignClaim() {
        long oldestKnown = tiering.claims().number() - tiering.claims().tokens().size() + 1;
        boolean hasRecent = claims().anyMatch(this::isKnown);
        return claims().anyMatch(
                        key -> !isKnown(key) && !(hasRecent && numberOf(key) < oldestKnown));
    }

    /** Returns whether another cluster may need the objects that this one would delete. */
    public boolean isDisputed() {
        return hasForeignClaim()
                || own().anyMatch(
                                key ->
                                        HEIR.matcher(key).matches()
                                                || key.startsWith(
                                                        objectionTo(tiering.owner(), "")));
    }

    /** Returns the objections with which this cluster stops the deletions of the others. */
    public List<String> objections() {
        Stream<String> toHeirs =
                keys.stream()
                        .filter(this::owns)
                        .flatMap(ClaimListing::heirIn)
                        .filter(heir -> !isOwnName(heir))
                        .distinct()
                        .map(heir -> objectionTo(heir, tiering.owner()));
        Stream<String> toTwin =
                hasForeignClaim()
                        ? Stream.of(objectionTo(tiering.owner(), nameOf(tiering.claims().number())))
                        : Stream.empty();
        return Stream.concat(toTwin, toHeirs).toList();
    }

    /** Returns the keys that say that this cluster has adopted objects. */
    public List<String> adoptions() {
        return keys.stream()
                .filter(key -> heirIn(key).map(ClaimListing::prefixOf).anyMatch(this::owns))
                .toList();
    }

    /** Returns the keys with which version 0.5.0 has adopted more than a lost cluster owned. */
    public List<String> excessAdoptions() {
        return adoptions().stream().filter(key -> !owns(key)).toList();
    }

    /** Returns the keys that the store still lacks, in the order in which to write them. */
    public List<String> unwritten() {
        long latest = tiering.claims().number();
        return latest == 0
                ? List.of()
                : Stream.concat(
                                adopted().stream().map(former -> noticeTo(former, tiering.owner())),
                                Stream.of(prefixOf(tiering.owner()) + nameOf(latest)))
                        .filter(key -> !keys.contains(key))
                        .toList();
    }

    /** Returns the claims before the latest one. */
    public List<String> superseded() {
        return claims().filter(key -> numberOf(key) < tiering.claims().number()).toList();
    }

    private Stream<String> own() {
        return keys.stream().filter(tiering::isBelowOwner);
    }

    private Stream<String> claims() {
        return own().filter(key -> numberOf(key) > 0);
    }

    private boolean isKnown(String claim) {
        return claim.equals(prefixOf(tiering.owner()) + nameOf(numberOf(claim)));
    }

    /** The name lacks its token if the metadata does not have that claim. */
    private String nameOf(long number) {
        StoreClaims claims = tiering.claims();
        long index = claims.tokens().size() - 1 - (claims.number() - number);
        return index < 0 || number > claims.number()
                ? Long.toString(number)
                : number + "-" + claims.tokens().get((int) index);
    }

    private boolean isOwnName(String owner) {
        return owner.equals(tiering.owner()) || tiering.formerOwners().contains(owner);
    }

    private static long numberOf(String key) {
        Matcher claim = CLAIM.matcher(key);
        return claim.matches() ? Long.parseLong(claim.group(1)) : 0;
    }

    private static Stream<String> heirIn(String key) {
        Matcher heir = HEIR.matcher(key);
        return heir.matches() ? Stream.of(heir.group(1)) : Stream.empty();
    }

    private static String objectionTo(String owner, String from) {
        return prefixOf(owner) + "objection-" + from;
    }

    private static String noticeTo(String former, String heir) {
        return prefixOf(former) + "heir-" + heir;
    }
}
