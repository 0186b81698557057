------------------------------ MODULE Recovery ------------------------------
(***************************************************************************)
(* The count of ONE segment whose leader is gone, found by any number of   *)
(* recoveries at the same time: each fences stores, chooses a count, has   *)
(* stores get and seal it, and proposes it with those that have it.  The   *)
(* register takes the first proposal.                                      *)
(*                                                                         *)
(* It begins when the lease has run out: nothing more is acknowledged.     *)
(* What a store takes before any recovery has fenced it is in its first    *)
(* length.  Every log is a prefix of the leader's, so a length says it     *)
(* all.  Copies has what comes before.                                     *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
  Stores,
  FirstLeader,
  Recoveries,       \* who looks for the count
  AckQuorum,
  MaxEntries,
  MaxLostDisks,
  MaxForgetful,     \* how many stores may forget their newest writes, unless a disk is lost
  \* ---- the rules
  NothingIsCut,         \* a store that has more than the count keeps it: who proposes it may have counted on that
  SealedCountStays,     \* a store that was sealed takes no more, so a recovery takes over the least of such counts
  SealedIsAskedFirst,   \* ... and the store says so only if it was sealed before it counted
  SealEndsDoubt         \* a seal is durable, so a sealed store is sure of its end whatever else it has forgotten

VARIABLES
  has,       \* per store: entries on its disk
  sealed,    \* stores that take nothing more, from nobody
  acked,     \* entries acknowledged
  answers,   \* per recovery and store: what the store had, or Silent
  final,     \* per recovery: the stores that said that they were sealed
  choice,    \* per recovery: its count, or Silent
  holders,   \* per recovery: the stores that said they have it
  count,     \* in the register, or Silent
  lost,
  unsure     \* stores that may have lost their newest writes

vars == <<has, sealed, acked, answers, final, choice, holders, count, lost, unsure>>

Silent == MaxEntries + 1
Needed == Cardinality(Stores) - AckQuorum + 1
Largest(lengths) == CHOOSE k \in lengths : \A l \in lengths : l <= k
Least(lengths) == CHOOSE k \in lengths : \A l \in lengths : k <= l

Init ==
  /\ has \in {h \in [Stores -> 0..MaxEntries] : \A r \in Stores : h[r] <= h[FirstLeader]}
  /\ acked \in {k \in 0..MaxEntries : Cardinality({r \in Stores : k <= has[r]}) >= AckQuorum}
  /\ sealed = {} /\ lost = {} /\ unsure = {}
  /\ answers = [i \in Recoveries |-> [r \in Stores |-> Silent]]
  /\ final = [i \in Recoveries |-> {}]
  /\ choice = [i \in Recoveries |-> Silent]
  /\ holders = [i \in Recoveries |-> {}]
  /\ count = Silent

-----------------------------------------------------------------------------
Fence(i, r) ==
  /\ count = Silent /\ choice[i] = Silent /\ answers[i][r] = Silent /\ r \notin lost
  /\ answers' = [answers EXCEPT ![i][r] = has[r]]
  /\ final' = IF r \in sealed THEN [final EXCEPT ![i] = @ \cup {r}] ELSE final
  /\ UNCHANGED <<has, sealed, acked, choice, holders, count, lost, unsure>>

\* The stores that are sure of their end, among those that answered and those that were sealed.
Witnesses(told, known) == (told \ unsure) \cup (IF SealEndsDoubt THEN known ELSE {})

\* At most one store fails here, so the answers of all stores always include enough witnesses.
Settled(told, known) ==
  /\ Cardinality(told) >= Needed
  /\ FirstLeader \in Witnesses(told, known) \/ Cardinality(Witnesses(told, known)) >= Needed

CountOf(length, told, known) ==
  LET sure == Witnesses(told, known) IN
  IF SealedCountStays /\ sure \cap known # {}
    THEN Least({length[r] : r \in sure \cap known})
    ELSE Largest({length[r] : r \in sure})

Choose(i) ==
  /\ count = Silent /\ choice[i] = Silent
  /\ LET told == {r \in Stores : answers[i][r] # Silent}
         known == IF SealedIsAskedFirst THEN final[i] ELSE told \cap sealed IN
     /\ Settled(told, known)
     /\ choice' = [choice EXCEPT ![i] = CountOf(answers[i], told, known)]
  /\ UNCHANGED <<has, sealed, acked, answers, final, holders, count, lost, unsure>>

\* A store that has fewer entries gets the others from one that has them, and is sealed.
Hold(i, r) ==
  /\ count = Silent /\ choice[i] # Silent /\ r \notin holders[i] \cup lost
  /\ \/ has[r] = choice[i]
     \/ has[r] > choice[i] /\ NothingIsCut
     \/ has[r] < choice[i] /\ r \notin sealed /\ \E from \in Stores \ lost : has[from] >= choice[i]
  /\ has' = [has EXCEPT ![r] = IF @ < choice[i] THEN choice[i] ELSE @]
  /\ sealed' = sealed \cup {r}
  /\ holders' = [holders EXCEPT ![i] = @ \cup {r}]
  /\ UNCHANGED <<acked, answers, final, choice, count, lost, unsure>>

\* Without the rule: what does not fit is removed, to be copied anew.
Cut(i, r) ==
  /\ ~NothingIsCut
  /\ choice[i] # Silent /\ r \notin holders[i] \cup lost
  /\ has[r] > choice[i] \/ (has[r] < choice[i] /\ r \in sealed)
  /\ has' = [has EXCEPT ![r] = 0]
  /\ sealed' = sealed \ {r}
  /\ UNCHANGED <<acked, answers, final, choice, holders, count, lost, unsure>>

Propose(i) ==
  /\ count = Silent /\ choice[i] # Silent
  /\ Cardinality(holders[i]) >= AckQuorum
  /\ count' = choice[i]
  /\ UNCHANGED <<has, sealed, acked, answers, final, choice, holders, lost, unsure>>

\* It comes back as a new store, which is no replica of this segment.
LoseDisk(r) ==
  /\ Cardinality(lost) < MaxLostDisks /\ r \notin lost /\ unsure = {}
  /\ lost' = lost \cup {r}
  /\ has' = [has EXCEPT ![r] = 0]
  /\ UNCHANGED <<sealed, acked, answers, final, choice, holders, count, unsure>>

\* Restarts with any prefix of its log, unless that is sealed.
Forget(r) ==
  /\ count = Silent /\ Cardinality(unsure) < MaxForgetful /\ r \notin unsure /\ lost = {}
  /\ unsure' = unsure \cup {r}
  /\ \E kept \in (IF r \in sealed THEN {has[r]} ELSE 0..has[r]) : has' = [has EXCEPT ![r] = kept]
  /\ UNCHANGED <<sealed, acked, answers, final, choice, holders, count, lost>>

Next ==
  \/ \E r \in Stores : LoseDisk(r) \/ Forget(r)
  \/ \E i \in Recoveries :
       Choose(i) \/ Propose(i) \/ \E r \in Stores : Fence(i, r) \/ Hold(i, r) \/ Cut(i, r)

Spec == Init /\ [][Next]_vars

Alike == Permutations(Stores \ {FirstLeader}) \cup Permutations(Recoveries)

-----------------------------------------------------------------------------
AckedIsNeverLost ==
  /\ \E r \in Stores : acked <= has[r]
  /\ count # Silent => acked <= count

\* So many stores have the count that AckQuorum - 1 disks may be lost.
SealedIsFrozen ==
  count # Silent => Cardinality({r \in Stores : count <= has[r]} \cup lost) >= AckQuorum

\* Whoever answers the next recovery can hold the count that it will choose.
CountCanBeHeld ==
  \A told \in SUBSET (Stores \ lost) :
    Settled(told, told \cap sealed) =>
      LET next == CountOf(has, told, told \cap sealed) IN
      \A r \in told : has[r] >= next \/ r \notin sealed

TypeOK ==
  /\ \A r \in Stores : has[r] <= MaxEntries
  /\ \A i \in Recoveries : final[i] \cup holders[i] \subseteq Stores
=============================================================================
