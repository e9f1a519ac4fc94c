/*
 * The protocol of the lock and of the key sync, for spin. scripts/lab/model checks it.
 * The writes are those of the class LockUpdates, and the decisions those of SyncStandby and FastFailover.
 *
 * Property: a promoted server has every acknowledged commit, including those that its predecessor acknowledges later.
 *
 * There are no clocks: any standby may suspect the primary, and any process may read its settings, at any time. Each
 * term has one commit. Sets of servers and of commits are bit masks. With at most two standbys, a commit waits for one.
 *
 * The model omits:
 * - Time, and with it fencing (P-01, P-02 and P-09 of docs/dev/SAFETY.md) and progress.
 * - Mode off, switchovers, forced failovers, restores, cutovers, snapshots, impostors, and an administrator who edits
 *   the setting.
 * - Timelines, replay, incomplete records, and fetching WAL from a lagging standby.
 * - A deposed primary, once its successor has begun to act.
 * - Three or more standbys, for which docs/reference/GUARANTEES.md has two exceptions.
 */

/* The rules. With -DWITHOUT=NAME one is removed, and the property must fail. */
mtype = {
  WEAKEN_KEY_FIRST,       /* P-05: the key is weakened before the setting changes */
  OVERTAKE_LATE_WRITE,    /* P-03: that write is made even if the value stays, so that no earlier one can arrive */
  READ_THE_FILE,          /* P-05: a setting counts only if postgresql.auto.conf has it too */
  AWAIT_CHECKPOINTER,     /* P-05: after an empty setting, the checkpointer must read the new one */
  REMEMBER_EMPTY_SETTING, /* P-05: a new agent does not presume that it has */
  AWAIT_SENDERS,          /* P-05: a standby that has left the setting no longer counts */
  AWAIT_STAND_IN,         /* P-05: nor does the stand-in */
  AWAIT_BARRIER,          /* P-05: a new standby has all earlier commits */
  BEGIN_WITH_NOBODY,      /* P-05: a new primary acknowledges nothing before it has written the key */
  WRITE_AS_HOLDER,        /* P-12: only the holder of the lock changes the key */
  CLAIM_ON_SAME_KEY,      /* P-12: a claim of the lock is void if the key has changed */
  CLAIM_ON_SAME_CHALLENGE,/* P-10: it is also void if the challenge has ended */
  CLAIM_ONLY_IF_NAMED,    /* P-06: only a server that the key names takes the lock */
  DETACH_FIRST,           /* P-10: a standby that has reported its position receives no more */
  COMPARE_POSITIONS       /* P-10: the most advanced standby wins */
};
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define RULE(name) (WITHOUT != name)

#define BIT(i) (1 << (i))
#define SERVERS (BIT(STANDBYS + 1) - 1)
#define NONE 255

/* Values of synchronous_standby_names, besides sets of standbys. */
#define EMPTY 0
#define STAND_IN 8
#define NOBODY 16

byte wal[3];                  /* the commits of each server */
byte acknowledged;
byte term, primary;

/* The primary's PostgreSQL. */
byte file, loaded;            /* the setting in postgresql.auto.conf, and in the postmaster and the sessions */
byte counted;                 /* the WAL senders that found their name in the setting when they last read it */
bool commitsWait;             /* the checkpointer's flag */

/* The store. Of the writes under way on one revision only the first succeeds, so one is tracked. */
byte keyOwner, key;
bool challenged;
byte successor = NONE;        /* the server that has taken the lock from the primary */
byte lateKey = NONE, lateClaim = NONE;

/* The primary's agent. */
bool obeyed, weakened;
byte goal, barrier;

/* The standbys. */
byte detached;
bool promoted;

#define HAS(server, commits) ((wal[server] & (commits)) == (commits))
#define HAVING(commits) (HAS(0, commits) | HAS(1, commits) << 1 | HAS(2, commits) << 2)
#define NOT_AHEAD_OF(s) (HAS(s, wal[0]) | HAS(s, wal[1]) << 1 | HAS(s, wal[2]) << 2)
#define HOLDS_LOCK (successor == NONE || !RULE(WRITE_AS_HOLDER))
#define ENFORCES(names) (names == NOBODY || (names != EMPTY && (names & ~key) == 0))
#define ENFORCED (keyOwner == primary && key && ENFORCES(loaded) && (ENFORCES(file) || !RULE(READ_THE_FILE)))
#define SETTLED(names) (loaded == names && (file == names || !RULE(READ_THE_FILE)))
#define BRIDGE(names) (ENFORCED && (names & SERVERS) -> (key | names) : 0)
#define WATCHED ((RULE(AWAIT_SENDERS) -> SERVERS : 0) | (RULE(AWAIT_STAND_IN) -> STAND_IN : 0))
#define MUST_WEAKEN(names) (keyOwner != primary || key != BRIDGE(names) || (!weakened && !SETTLED(names) && RULE(OVERTAKE_LATE_WRITE)))
#define ESTABLISHES(names) (!MUST_WEAKEN(names) && SETTLED(names) && (names & SERVERS) && key != names && ((counted ^ names) & WATCHED) == 0)

inline deliverKey() {
  key = lateKey;
  keyOwner = primary;
  lateKey = NONE;
  weakened = false;
  lateClaim = (RULE(CLAIM_ON_SAME_KEY) -> NONE : lateClaim)
}

/* SyncStandby.step, for an agent that wants this setting. It may change its mind after each step. */
#define POSSIBLE (!(names & BIT(primary)))
proctype decide(byte names) {
end:
  do
  :: d_step { POSSIBLE && MUST_WEAKEN(names) && HOLDS_LOCK -> lateKey = BRIDGE(names); deliverKey(); weakened = true }
  :: d_step { POSSIBLE && MUST_WEAKEN(names) && HOLDS_LOCK -> lateKey = BRIDGE(names) }
  :: d_step { POSSIBLE && (!MUST_WEAKEN(names) || !RULE(WEAKEN_KEY_FIRST)) && !SETTLED(names) ->
       file = names; obeyed = obeyed && names != EMPTY; goal = 0; barrier = 0 }
  :: d_step { POSSIBLE && ESTABLISHES(names) && !obeyed ->
       commitsWait = (RULE(AWAIT_CHECKPOINTER) -> file != EMPTY : commitsWait); obeyed = true }
  :: d_step { POSSIBLE && ESTABLISHES(names) && obeyed && goal != names ->
       goal = names; barrier = (RULE(AWAIT_BARRIER) -> wal[primary] : 0) }
  :: d_step { POSSIBLE && ESTABLISHES(names) && obeyed && goal == names && (HAVING(barrier) & names) && HOLDS_LOCK ->
       lateKey = names; weakened = false }
  od
}

proctype agent() {
end:
  do
  :: d_step { ENFORCED -> obeyed = true }
  /* A restart, which may lose the note of the previous agent. */
  :: d_step { weakened || goal -> weakened = false; goal = 0; barrier = 0 }
  :: d_step { weakened = false; goal = 0; barrier = 0; obeyed = !RULE(REMEMBER_EMPTY_SETTING) }
  od
}

proctype postgres() {
end:
  do
  :: d_step { !HAS(primary, BIT(term)) -> wal[primary] = wal[primary] | BIT(term) }
  :: d_step { HAS(primary, BIT(term)) && (!commitsWait || (counted & (HAVING(BIT(term)) | STAND_IN))) ->
       acknowledged = acknowledged | wal[primary] }
  :: d_step { loaded != file -> loaded = file }
  :: d_step { commitsWait != (file != EMPTY) -> commitsWait = !commitsWait }
  /* Safety does not depend on when the stand-in runs. A new sender inherits the postmaster's setting. */
  :: d_step { (loaded | file) & ~counted & STAND_IN -> counted = counted | STAND_IN }
  :: d_step { counted & STAND_IN -> counted = counted & ~STAND_IN }
  od
}

proctype store() {
end:
  do
  :: d_step { lateKey != NONE && HOLDS_LOCK -> deliverKey() }
  :: d_step { lateClaim != NONE -> successor = lateClaim; lateClaim = NONE; lateKey = (HOLDS_LOCK -> lateKey : NONE) }
  :: d_step { successor == NONE ->
       challenged = !challenged; detached = 0; lateClaim = (RULE(CLAIM_ON_SAME_CHALLENGE) -> NONE : lateClaim) }
  od
}

#define ME BIT(self)
#define COVERED (RULE(COMPARE_POSITIONS) -> detached & NOT_AHEAD_OF(self) : detached)
proctype standby(byte self) {
end:
  do
  :: d_step { (counted ^ file) & ME -> counted = counted ^ ME }
  /* Following includes the rewind of a commit that the primary lacks. */
  :: d_step { wal[self] != wal[primary] && !(promoted && successor == self) && (!(detached & ME) || !RULE(DETACH_FIRST)) ->
       wal[self] = wal[primary] }
  /* A new primary may fail before it has written the key, and then report as a standby. */
  :: d_step { challenged && (key & ME) -> detached = detached | ME }
  :: d_step { self != primary && successor == NONE && challenged &&
       (self == keyOwner || key == ME || (((key & ME) || !RULE(CLAIM_ONLY_IF_NAMED)) && (key & ~COVERED) == 0)) ->
       lateClaim = self }
  od
}

proctype promotion() {
end:
  do
  :: d_step { successor != NONE -> promoted = true; assert(HAS(successor, acknowledged)) }
  :: d_step { promoted && term == 0 ->
       term++; primary = successor; successor = NONE; promoted = false;
       challenged = false; detached = 0; lateKey = NONE;
       file = (RULE(BEGIN_WITH_NOBODY) -> NOBODY : STAND_IN); loaded = file;
       commitsWait = true; counted = 0;
       obeyed = true; weakened = false; goal = 0; barrier = 0 }
  od
}

/* The first primary has an empty setting, as after an adoption. */
init {
  byte each;
  atomic {
    run promotion(); run store(); run postgres(); run agent();
    run decide(STAND_IN); run decide(NOBODY);
    for (each : EMPTY .. SERVERS - 1) { run decide(each) }
    for (each : 0 .. STANDBYS) { run standby(each) }
  }
}
