---------------------------- MODULE CopiedCursor ----------------------------
(***************************************************************************)
(* The shared cursor of ONE topic where segments have several copies.  A   *)
(* term is a segment: its leader hands out the entry at its place when the *)
(* next place is on its own disk and on a quorum.  The next term begins at *)
(* once with the failover, and the old leader may live on.                 *)
(*                                                                         *)
(* All entries are there from the beginning; Copies keeps those.  A place  *)
(* is the number of entries before it.                                     *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
  Stores,
  Quorum,
  MaxEntries,
  MaxTerms,
  MaxForgetful,            \* how many stores may forget their place
  \* ---- the rules
  CursorOnQuorumFirst,     \* the leader's own disk is not enough to hand an entry out
  FencedTakesNoCursor,     \* a store that has answered a recovery takes no place of that term
  FurthestPlaceCounts,     \* of the answers, the recovery takes the furthest place
  PlaceCountsInItsTerm,    \* whoever leads later does not begin at a place that it was told of in an earlier term
  LaterTermReplacesPlace,  \* a place of a later term is stored also if it is behind
  CursorWaitsForCounts,    \* no entry is handed out before the counts of all earlier segments are known
  UnsurePlaceIsNoWitness   \* a store that may have forgotten a place does not rule out a further one

VARIABLES
  term,      \* the last one
  leader,    \* per term
  known,     \* terms whose count and cursor are in the register
  cursor,    \* in the register
  place,     \* per store: the place that it keeps
  since,     \* per store: the term in which it was told
  answers,   \* per term and store: the place that it told the recovery, or Silent
  from,      \* per term: where its leader began, Silent before
  at,        \* per term: where its leader is
  stored,    \* per term: the stores that have confirmed the next place
  given,     \* per entry: how often it was handed out
  doubt      \* per store: the last term of which it is unsure, or 0

vars == <<term, leader, known, cursor, place, since, answers, from, at, stored, given, doubt>>

Terms == 1..MaxTerms
Silent == MaxEntries + 1
Max(a, b) == IF a < b THEN b ELSE a
Largest(places) == CHOOSE k \in places : \A l \in places : l <= k

Init ==
  /\ term = 1 /\ known = {} /\ cursor = 0
  /\ \E r \in Stores : leader = [t \in Terms |-> r]
  /\ place = [r \in Stores |-> 0] /\ since = [r \in Stores |-> 0]
  /\ answers = [t \in Terms |-> [r \in Stores |-> Silent]]
  /\ from = [t \in Terms |-> Silent] /\ at = [t \in Terms |-> Silent]
  /\ stored = [t \in Terms |-> {}]
  /\ given = [k \in 0..(MaxEntries - 1) |-> 0]
  /\ doubt = [r \in Stores |-> 0]

-----------------------------------------------------------------------------
PlaceIn(r, t) == IF PlaceCountsInItsTerm /\ since[r] # t THEN 0 ELSE place[r]

\* A store that has restarted never resumes a term.
Leads(t) == doubt[leader[t]] < t

\* The leader of a term looks for its first place, once.
Begin(t) ==
  /\ Leads(t) /\ t <= term /\ t \notin known /\ at[t] = Silent
  /\ CursorWaitsForCounts => 1..(t - 1) \subseteq known
  /\ from' = [from EXCEPT ![t] = cursor]
  /\ at' = [at EXCEPT ![t] = Max(cursor, PlaceIn(leader[t], t))]
  /\ UNCHANGED <<term, leader, known, cursor, place, since, answers, stored, given, doubt>>

\* The leader has a store keep the place behind the entry that it wants to hand out.
Store(t, r) ==
  /\ Leads(t) /\ at[t] < MaxEntries /\ r \notin stored[t]
  /\ FencedTakesNoCursor => answers[t][r] = Silent
  /\ since[r] <= t
  /\ stored' = [stored EXCEPT ![t] = @ \cup {r}]
  /\ IF place[r] < at[t] + 1 \/ (since[r] < t /\ LaterTermReplacesPlace)
       THEN place' = [place EXCEPT ![r] = at[t] + 1] /\ since' = [since EXCEPT ![r] = t]
       ELSE UNCHANGED <<place, since>>
  /\ UNCHANGED <<term, leader, known, cursor, answers, from, at, given, doubt>>

HandOut(t) ==
  /\ Leads(t) /\ at[t] < MaxEntries /\ leader[t] \in stored[t]
  /\ CursorOnQuorumFirst => Cardinality(stored[t]) >= Quorum
  /\ given' = [given EXCEPT ![at[t]] = @ + 1]
  /\ at' = [at EXCEPT ![t] = @ + 1]
  /\ stored' = [stored EXCEPT ![t] = {}]
  /\ UNCHANGED <<term, leader, known, cursor, place, since, answers, from, doubt>>

-----------------------------------------------------------------------------
\* The next segment opens at another store.
FailOver ==
  /\ term < MaxTerms
  /\ term' = term + 1
  /\ \E r \in Stores \ {leader[term]} :
       leader' = [t \in Terms |-> IF t > term THEN r ELSE leader[t]]
  /\ UNCHANGED <<known, cursor, place, since, answers, from, at, stored, given, doubt>>

Fence(t, r) ==
  /\ t < term /\ t \notin known /\ answers[t][r] = Silent
  /\ answers' = [answers EXCEPT ![t][r] = PlaceIn(r, t)]
  /\ UNCHANGED <<term, leader, known, cursor, place, since, from, at, stored, given, doubt>>

Recover(t) ==
  /\ t < term /\ t \notin known
  /\ LET told == {r \in Stores : answers[t][r] # Silent}
         sure == {r \in told : UnsurePlaceIsNoWitness => doubt[r] < t}
         needed == Cardinality(Stores) - Quorum + 1
         places == {answers[t][r] : r \in told} IN
     /\ Cardinality(told) >= needed
     /\ leader[t] \in sure \/ Cardinality(sure) >= needed
     /\ \E k \in (IF FurthestPlaceCounts THEN {Largest(places)} ELSE places) :
          cursor' = Max(cursor, k)
  /\ known' = known \cup {t}
  /\ UNCHANGED <<term, leader, place, since, answers, from, at, stored, given, doubt>>

\* Restarts without its place.  It is sure again in the terms that begin later.
Forget(r) ==
  /\ Cardinality({s \in Stores : doubt[s] > 0}) < MaxForgetful /\ since[r] > 0
  /\ doubt' = [doubt EXCEPT ![r] = term]
  /\ place' = [place EXCEPT ![r] = 0] /\ since' = [since EXCEPT ![r] = 0]
  /\ UNCHANGED <<term, leader, known, cursor, answers, from, at, stored, given>>

Next ==
  \/ FailOver
  \/ \E r \in Stores : Forget(r)
  \/ \E t \in 1..term :
       Begin(t) \/ HandOut(t) \/ Recover(t) \/ \E r \in Stores : Store(t, r) \/ Fence(t, r)

Spec == Init /\ [][Next]_vars

Alike == Permutations(Stores)

-----------------------------------------------------------------------------
DeliveredOnce == \A k \in DOMAIN given : given[k] <= 1

\* A leader hands out all entries from the agreed place on. Only what it was about to hand out when
\* it was taken from the topic may be left out, which is what at-most-once means.
NothingIsSkipped ==
  \A t \in Terms : at[t] # Silent => \A k \in from[t]..(at[t] - 1) : given[k] >= 1

TypeOK ==
  /\ cursor <= MaxEntries
  /\ \A r \in Stores : place[r] <= MaxEntries /\ since[r] <= term
=============================================================================
