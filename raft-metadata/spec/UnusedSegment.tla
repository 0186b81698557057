--------------------------- MODULE UnusedSegment ---------------------------
(***************************************************************************)
(* One open segment that starts out unused.  BeginSeal moves an unused     *)
(* segment to another leader instead of sealing it, which is only safe if  *)
(* no earlier leader has written it or ever will.  Nodes act on stale      *)
(* views, leases are ignored, and a command is applied late, twice or      *)
(* never.  Once the segment is used, SegmentLife and Copies describe it.   *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Nodes,
  FirstLeader,
  MaxEpoch,
  \* ---- the rules
  UseBeforeWrite,     \* a leader writes only after its UseSegment was applied
  UseNamesEpoch,      \* UseSegment is refused at any other epoch
  MoveRaisesEpoch,    \* a moved segment gets a new epoch
  MoveChecksState     \* the state decides whether it is unused, not the proposer's view

VARIABLES
  segment,    \* in the replicated metadata
  view,       \* the segment as each node has last seen it
  net,        \* the commands that were proposed
  confirmed,  \* the nodes whose UseSegment was applied
  writers     \* the nodes that have stored or sent an entry

vars == <<segment, view, net, confirmed, writers>>

Init ==
  /\ segment = [leader |-> FirstLeader, epoch |-> 1, state |-> "unused"]
  /\ view = [n \in Nodes |-> segment]
  /\ net = {} /\ confirmed = {} /\ writers = {}

Learn(n) ==
  /\ view' = [view EXCEPT ![n] = segment]
  /\ UNCHANGED <<segment, net, confirmed, writers>>

Propose(kind, n, node) ==
  /\ net' = net \cup {[kind |-> kind, epoch |-> view[n].epoch, seen |-> view[n].state, node |-> node]}
  /\ UNCHANGED <<segment, view, confirmed, writers>>

ProposeUse(n) == view[n].leader = n /\ view[n].state = "unused" /\ Propose("Use", n, n)

ProposeBeginSeal(n, next) ==
  view[n].state # "sealing" /\ view[n].epoch < MaxEpoch /\ Propose("BeginSeal", n, next)

ApplyUse(c) ==
  /\ c.kind = "Use" /\ segment.state # "sealing"
  /\ UseNamesEpoch => c.epoch = segment.epoch
  /\ segment' = [segment EXCEPT !.state = "used"]
  /\ confirmed' = confirmed \cup {c.node}
  /\ UNCHANGED <<view, net, writers>>

ApplyBeginSeal(c) ==
  /\ c.kind = "BeginSeal" /\ segment.state # "sealing" /\ c.epoch = segment.epoch
  /\ segment' =
       IF (IF MoveChecksState THEN segment.state ELSE c.seen) = "unused"
         THEN [leader |-> c.node, state |-> "unused",
               epoch |-> IF MoveRaisesEpoch THEN c.epoch + 1 ELSE c.epoch]
         ELSE [segment EXCEPT !.state = "sealing", !.epoch = @ + 1]
  /\ UNCHANGED <<view, net, confirmed, writers>>

Write(n) ==
  /\ IF UseBeforeWrite THEN n \in confirmed ELSE view[n].leader = n
  /\ writers' = writers \cup {n}
  /\ UNCHANGED <<segment, view, net, confirmed>>

Next ==
  \/ \E n \in Nodes : Learn(n) \/ ProposeUse(n) \/ Write(n)
  \/ \E n, next \in Nodes : ProposeBeginSeal(n, next)
  \/ \E c \in net : ApplyUse(c) \/ ApplyBeginSeal(c)

Spec == Init /\ [][Next]_vars

\* Only the leader that the metadata names has written, so a seal asks the right stores.
SingleWriter == writers \subseteq {segment.leader}

\* A segment that may be moved without a seal has no entries.
UnusedIsEmpty == segment.state = "unused" => writers = {}

TypeOK == segment.state \in {"unused", "used", "sealing"} /\ segment.epoch \in 1..MaxEpoch
=============================================================================
