/*
 * The protocol between two sites (P-17, P-18 and P-20 of docs/dev/SAFETY.md), for spin. scripts/lab/model checks it.
 * In org.rale.pg.rules, SiteSwitch makes the commands' decisions, and Sites, FollowingSite and SiteElection make the
 * agents'. Nothing proves that they agree with this model. scripts/sim --agent --sites runs them with similar judges.
 *
 * What is stored
 *
 *   A site's state is its role, writing or following, and a number. The first site has odd numbers and begins as
 *   (writing, 1). The second has even ones and begins as (following, 0). In the rules it begins at 2; either
 *   is below the number of the first site's first demotion. Each site has:
 *
 *     the key "site"    its state
 *     the key "other"   the other site's state with the highest number that the pairing or any answer has shown;
 *                       in the store, its name is "other-site"
 *     the marks         a durable copy of both keys with each server's data, which no clone or rewind replaces
 *
 *   Each promotion and each demotion takes the site's next number above both keys. The right to promote is not stored:
 *   of two following sites, the one with the lower number has it.
 *
 * An answer
 *
 *   One server answers, without its store. It reads its site's state from its mark, and then the end of its WAL, with
 *   the timeline's history. An answer counts only for its own question, but may be late. Whoever receives one raises
 *   "other" before acting on it, or in the same write.
 *
 * The commands
 *
 *   A command reads "site", then asks, and then writes "site" once, if the store and the key's revision are the same.
 *   The agents do the rest, so the command may be killed. It reports success only when a mark has the new state; a
 *   demotion is complete when all have. If the site has the role already, the command writes nothing, and only waits.
 *
 *     demote            needs an answer, of either role. It writes "following". If the other site follows, the real
 *                       command also checks that promote will succeed there: this site has a primary, all servers of
 *                       both sites stream from it, and one remote server could be promoted soon. These checks only
 *                       refuse, so the model omits them.
 *     demote --force    does the same without an answer or a check.
 *     promote           needs the same state from every server of the other site: "following", with a number above this
 *                       site's. Every server of this site must have all the WAL in those answers. It writes "writing".
 *     promote --force   asks, but needs no answer. If one says "writing", the administrator must confirm that both
 *                       sites will write. It writes "writing", with a new number also at a site that stays out.
 *                       An error needs that confirmation too, unless a server that has its store answers "following".
 *     confirm           makes a cold site warm, and leaves "site" as it is. A promotion makes it warm too.
 *
 * The agents
 *
 *   1. An agent copies the keys to its mark. Before it marks "following", it stops its primary.
 *   2. It takes the lock only while "site" says "writing", and its mark has that state. The site's first primary is
 *      its most advanced server. A standby acknowledges commits only once it is not marked "following".
 *      The model elects that server in one step. In the rules, a promotion begins a phase "choosing", in which "site"
 *      also has the required WAL and nobody takes the lock. Each server stops receiving and reports its position, and
 *      the best one ends the phase. promote --force during that phase drops the requirement, with a new number.
 *   3. Before an election, it asks, unless the site has had a primary in the last minute. With or without an answer,
 *      the site then stays out while "other" says "writing" with a number above its own. The agent keeps asking.
 *      A site is cold from a power failure until its next primary (ColdBoot). It then needs the answer of a server that
 *      has its store, or the same answer from every server. An error is no answer, and so a step that is not taken.
 *      It needs none while "other" says "writing" with a lower number, unless both sites were meant to write.
 *      Only the search with BOOTS has cold sites. It allows three promotions and demotions, and no commits.
 *   4. A server that is marked "following" receives WAL from any remote server, once its copy of "other" has at least
 *      that server's number. It rewinds only to follow a running primary whose state is that copy, and first keeps its
 *      own commits.
 *   5. The keys of a restored or emptied store do not count, so no command or election succeeds. When every server has
 *      stopped writing and reported its mark, each key is set to the copy with the highest number.
 *      The model does that in one step. In the rules, each agent raises the keys to its own mark before it reports,
 *      and every change of "site" voids the reports so far.
 *
 * Takeovers (Takeover)
 *
 *   promote --force without --both-write records the number in "other", and the marks and answers carry it. A site whose
 *   present number a running primary names stops its own, and elects none until either site takes a new number. The model
 *   learns and stops in one step. Only the search with TAKEOVERS has this. It allows three promotions and demotions.
 *
 * Drills (P-24; DrillSwitch and Drill)
 *
 *     promote --drill   needs a following site that knows the other as "writing". It changes neither the role that the site
 *                       shows nor its number, and demote --drill does not either. promote --force ends a drill too.
 *
 *   A server restarts confined before it takes part. It stays confined while it has the test's writes, unless its site is
 *   promoted by force, and says so in its answers. Such an answer counts neither for demote nor for promote, and no server
 *   of the other site takes WAL from it. Only a rewind to a real primary removes the test's writes.
 *   Only the search with DRILLS has these steps. It allows two promotions and demotions, and any number of drills.
 *
 * The searches
 *
 *   Each site has two servers. Failovers, reboots, restored stores and killed commands are unlimited. A dead server or a
 *   cut link is a step that is not taken. CHANGES limits the promotions and demotions. With 3, each site makes one commit.
 *   With 4 it does too, but "other" and its copies learn of a new mark at once. With 5, there are no commits.
 *
 *   The model assumes that a site has one primary, and loses no commit in a failover (failover.pml) or with its store,
 *   and that a restored store is recognized (P-11). It omits time, timelines, WAL without commits, pairing, changes of
 *   membership, lost or restored data directories, restores and upgrades of the database (P-21), and an
 *   administrator who ends the restore of a store without a server's mark.
 *   An agent reads the keys and writes its mark in one step, and a rewind is one step too.
 */

/* The properties. With -DONLY=NAME the others are not checked. */
mtype = {
  ONE_WRITER,    /* promote succeeds only if the other site can't write, unless promote --force overlaps it there */
  NOTHING_LOST,  /* with the same exception, each primary after promote has all of the other site's commits, but for
                    those that the other site gave up by following a primary here */
  COMMITS_KEPT,  /* no commit is ever erased from its last server */
  RIGHT_PASSES,  /* demote gives the right to promote to the site that has answered */
  CONFIRMED,     /* promote --force needs the confirmation if a server that may be elected answers */
  EARLIER_OUT,   /* a site that boots elects nobody if the newest report is of a later promotion */
  DRILL_IGNORED, /* a site neither stays out for a drill, nor is demoted without force in its favor */
  DRILL_APART,   /* a test's writes are only on confined servers of its site, unless promote --force there keeps them */
  LATER_IN,      /* a site never stays out for a promotion whose WAL or answer it had at its own */
  COLD_OUT,      /* after a power failure, a site elects nobody while a remote mark has a later promotion, unless an
                    administrator has confirmed since, or has given the other site up for lost */
  REPLACED_OUT,  /* a site that has learned that it was replaced has no primary */
  NO_FALSE_STOP, /* it stops only for a running primary whose promotion was meant to replace its present number */
  NO_HARM        /* no other site stays out in an ordinary failover, and none for a site that has reported its demotion */
};

/* The rules. With -DWITHOUT=NAME one is removed, and the property beside it must fail. */
mtype = {
  NEED_FOLLOWING,     /* ONE_WRITER: promote needs the answer "following" */
  NEED_RIGHT,         /* ONE_WRITER: and a higher number in it */
  ASK_EVERY_SERVER,   /* ONE_WRITER: from every server */
  SAME_NUMBER,        /* ONE_WRITER: all with one number, since they answer at different times */
  LIVE_ANSWER,        /* ONE_WRITER: an answer to an earlier question does not count */
  SAME_REVISION,      /* ONE_WRITER: a write is void if "site" has changed since the question */
  STOP_BEFORE_MARK,   /* ONE_WRITER: a primary stops before it is marked "following" */
  MARK_BEFORE_LOCK,   /* ONE_WRITER: a server is marked "writing" before it is elected */
  DISTRUST_RESTORED,  /* ONE_WRITER: the keys of a restored store do not count */
  READ_EVERY_MARK,    /* ONE_WRITER: they are rebuilt from the marks of all servers */
  NEED_WAL,           /* NOTHING_LOST: promote needs the other site's WAL */
  WAL_ON_ALL_SERVERS, /* NOTHING_LOST: on every server, since one may still have the history of a drill */
  REWIND_TO_PRIMARY,  /* NOTHING_LOST: a server does not rewind to follow a standby */
  REWIND_TO_NEWEST,   /* NOTHING_LOST: nor a primary whose site has reported its demotion */
  KEEP_DIVERGED,      /* COMMITS_KEPT: a rewind keeps the commits that it removes (P-07) */
  DEMOTE_ASKS,        /* RIGHT_PASSES: demote learns the other site's number */
  DEMOTE_RAISES,      /* RIGHT_PASSES: and takes a higher one */
  CONFIRM_BY_ROLE,    /* CONFIRMED: the role counts, even if no primary runs just then */
  ERROR_IS_RUNNING,   /* CONFIRMED: and a server that replies with an error may be the primary */
  EXCUSE_WITH_STORE,  /* CONFIRMED: whatever a server without its store answers */
  WAIT_WHEN_COLD,     /* COLD_OUT: silence does not let a cold site elect */
  ANSWER_WITH_STORE,  /* COLD_OUT: nor does the answer of one server that is cut off from its store */
  WAIT_BESIDE_WRITER, /* COLD_OUT: a promotion with --both-write leaves no site behind */
  CONFIRM_ONCE,       /* COLD_OUT: a confirmation ends with the next power failure */
  ODD_AND_EVEN,       /* EARLIER_OUT: the sites never have the same number */
  ASK_AT_BOOT,        /* EARLIER_OUT: an agent asks before a first election */
  REMEMBER_ANSWER,    /* EARLIER_OUT: silence does not cancel an answer */
  DRILL_KEEPS_STATE,  /* DRILL_IGNORED: the site of a drill goes on answering "following", with its number */
  DEMOTE_SEES_DRILL,  /* DRILL_IGNORED: demote refuses if the answer is a drill's */
  CONFINE_FIRST,      /* DRILL_APART: a server restarts confined before it is promoted for a drill, or follows one */
  CONFINE_AFTERWARDS, /* DRILL_APART: and stays confined while it has the test's writes */
  NO_WAL_FROM_DRILL,  /* DRILL_APART: no server of the other site takes WAL from a confined one */
  PROMOTE_SEES_DRILL, /* DRILL_APART: promote refuses while a server of its own site is confined */
  COMPARE_NUMBERS,    /* LATER_IN: only a higher number keeps a site out */
  EXCEED_OTHER,       /* LATER_IN: a new number is above "other" */
  MARK_BEFORE_WAL,    /* LATER_IN: a server marks its source's number before it receives WAL */
  CONFIRM_IN_PLACE,   /* LATER_IN: confirm takes no new number */
  STOP_IF_REPLACED,   /* REPLACED_OUT: the site stops its primary */
  REMEMBER_TAKEOVER,  /* REPLACED_OUT: and has no failover afterwards */
  NOT_FOR_BOTH_WRITE, /* NO_FALSE_STOP: --both-write records no number */
  PRESENT_NUMBER,     /* NO_FALSE_STOP: an earlier number of the site does not count */
  FROM_PRIMARY,       /* NO_FALSE_STOP: nor does the answer of a standby */
  HIGHEST_ANSWER,     /* NO_HARM: an answer with a lower number does not replace "other" */
  ONLY_FOR_WRITER,    /* NO_HARM: a demoted site keeps nobody out */
  ONLY_AT_BOOT        /* NO_HARM: an ordinary failover ignores "other" */
};

/* The outcomes. With -DOUTCOME=NAME the search must reach one. The last three are limits of the protocol. */
mtype = {
  THERE_AND_BACK,     /* two switches, with a commit at each site, and without force */
  LOST_SITE_RETURNS,  /* a site stays out, is demoted, keeps its commit, follows, and is promoted without force */
  TAKEN_BACK,         /* promote --force ends a demotion that the other site has not used */
  SWITCH_AFTER_DRILL, /* the site of a drill is demoted, rewinds, and is promoted without force */
  DRILL_ENDS,         /* after a drill, both of its servers follow, and the site is promoted without force */
  DRILL_TAKES_OVER,   /* promote --force makes the test's writes real, and the other site follows them */
  FORCE_OVERLAPS,     /* promote succeeds on late answers, after promote --force has taken the demotion back */
  UNKNOWN_ORDER,      /* the site that was forced last stays out for a promotion of which it knew nothing */
  NEITHER_PROMOTES    /* both sites are demoted with commits of their own, so that only promote --force goes on */
};

#ifndef WITHOUT
#define WITHOUT 0
#endif
#ifndef ONLY
#define ONLY 0
#endif
#ifndef DRILLS
#define DRILLS (ONLY == DRILL_IGNORED || ONLY == DRILL_APART || OUTCOME == DRILL_ENDS || OUTCOME == DRILL_TAKES_OVER)
#endif
#ifndef CHANGES
#define CHANGES (DRILLS -> 2 : USUAL_CHANGES)
#define USUAL_CHANGES (ONLY == NOTHING_LOST || ONLY == COMMITS_KEPT || (OUTCOME && OUTCOME != UNKNOWN_ORDER) -> 4 : 5)
#endif
#ifndef BOOTS
#define BOOTS (ONLY == COLD_OUT || WITHOUT == CONFIRM_IN_PLACE)
#endif
#ifndef TAKEOVERS
#define TAKEOVERS (ONLY == REPLACED_OUT || ONLY == NO_FALSE_STOP)
#endif
#define WAL (CHANGES < 5)
#define RULE(name) (WITHOUT != name)
#define CHECK(property, holds) assert(OUTCOME || (ONLY && ONLY != property) || (holds))
#define REACH(outcome, reached) assert(OUTCOME != outcome || !(reached))

#define FOLLOWING 0
#define WRITING 1
#define STATE(role, number) (2 * (number) + (role))
#define WRITES(state) ((state) % 2)
#define NUMBER(state) ((state) / 2)
#define PAIRED(s) (s == 0 -> STATE(WRITING, 1) : STATE(FOLLOWING, 0))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define BIT(i) (1 << (i))
#define HAS(set, members) (((set) & (members)) == (members))

/* Site 0 has the servers 0 and 1, and site 1 has 2 and 3. Each step belongs to the server "me". */
#define HERE (me / 2)
#define THERE (1 - me / 2)
#define PEER (me ^ 1)
#define REMOTE (me ^ 2)
#define HAS_PRIMARY(s) (primary[2 * (s)] || primary[2 * (s) + 1])

/* The stores. */
byte site[2], other[2];
bool cold[2];
bool bothWrite[2];             /* the site's last promotion was forced beside a writing site */

/* The servers. Sets of commits are bit masks, with one bit for each site. */
byte siteMark[4], wal[4];
byte otherMark[2];             /* of a site's two copies only the higher one matters */
byte kept;                     /* the commits that exist only in what a rewind has kept */
bool primary[4];

/* Takeovers. "meant" and "told" are history, which the protocol does not read. */
byte named[2], namedMark[4];   /* the number that the site's promotion replaces */
byte meant[2], meantMark[4];
byte replacedBy[2], told[2];   /* the other site's state that has replaced this one */

/* Drills. A server is "tested" if it has writes of a test. */
bool drill[2];
bool confined[4], tested[4], drillPrimary[4];
#define HAS_DRILL_PRIMARY(s) (drillPrimary[2 * (s)] || drillPrimary[2 * (s) + 1])

/* Each site's unfinished promote: who has answered, with which state, and with which WAL. */
byte answered[2], answerState[2], answerWal[2];

/* History, which the protocol does not read. */
byte changes, commits;
bool booted[2];                /* the site has had no primary, promotion or confirmation since a power failure */
bool trusted[2];               /* without CONFIRM_ONCE: the site has ever been confirmed */
byte owed[2];                  /* the commits that the site's next primary must have */
byte reported[2];              /* the other site's newest report */
bool elected[2];               /* they are those of its own last primary, so P-06 is assumed */
bool forcing[2];               /* promote --force has written the key, and no server has acted on it yet */
bool overlapped[2];            /* the other site was forcing at some time during this promote */
bool yielded[2];               /* the other site has been promoted without force, and this one not since */
bool followed[2], later[2];    /* the site has WAL of the other's last promotion; it knew of that one at its own */
bool adopted[2];               /* promote --force may have made the site's tests real */
bool everPromoted[2];
byte receipt[4];               /* an old answer, without LIVE_ANSWER */

/* History for the outcomes. The other searches omit it, because it multiplies the states. */
bool drilled[2], forced[2], switched[2], stayedOut[2], lastForced;
#ifdef OUTCOME
#define NOTE(assignments) assignments
#else
#define NOTE(assignments) skip
#define OUTCOME 0
#endif

#define KEPT_OUT ((WRITES(other[HERE]) || !RULE(ONLY_FOR_WRITER)) && \
  (NUMBER(other[HERE]) > NUMBER(site[HERE]) || !RULE(COMPARE_NUMBERS)))

#define ANSWER_BY(rule) (RULE(rule) * siteMark[REMOTE])
inline hear(state) {
  reported[HERE] = MAX(reported[HERE], state);
  other[HERE] = (RULE(HIGHEST_ANSWER) -> MAX(other[HERE], state) : state)
}

inline dropAnswers() {
  answered[HERE] = 0; answerState[HERE] = 0; answerWal[HERE] = 0; overlapped[HERE] = false
}

#define HIGHEST NUMBER((RULE(EXCEED_OTHER) -> MAX(site[HERE], other[HERE]) : site[HERE]))
#define NEXT (HIGHEST + 1 + (HIGHEST % 2 != HERE && RULE(ODD_AND_EVEN)))
inline write(role) {
  site[HERE] = STATE(role, (role == WRITING || RULE(DEMOTE_RAISES) -> NEXT : NUMBER(site[HERE])));
  changes++;
  named[HERE] = 0; meant[HERE] = 0; replacedBy[HERE] = 0; told[HERE] = 0;
  cold[HERE] = false; booted[HERE] = false; bothWrite[HERE] = false;
  if
  :: RULE(SAME_REVISION) -> dropAnswers()
  :: else
  fi
}

inline promoted(knowing) {
  later[HERE] = !WAL && (followed[HERE] || knowing); later[THERE] = false; followed[THERE] = false;
  drill[HERE] = false; everPromoted[HERE] = DRILLS;
  yielded[HERE] = false; elected[HERE] = false; write(WRITING)
}

inline force(knowing) {
  promoted(knowing);
  adopted[HERE] = DRILLS;
  forcing[HERE] = true; overlapped[THERE] = answered[THERE] != 0; owed[HERE] = 0;
  NOTE(forced[HERE] = true; lastForced = HERE)
}

inline record(both) {
  meant[HERE] = (TAKEOVERS && !(both) -> NUMBER(other[HERE]) : 0);
  named[HERE] = (RULE(NOT_FOR_BOTH_WRITE) -> meant[HERE] : NUMBER(other[HERE]))
}

#define GRANTS(state) ((!WRITES(state) || !RULE(NEED_FOLLOWING)) && \
  (NUMBER(state) > NUMBER(site[HERE]) || !RULE(NEED_RIGHT)) && \
  (!answered[HERE] || state == answerState[HERE] || !RULE(SAME_NUMBER)))
inline collect(state) {
  answered[HERE] = answered[HERE] | BIT(me % 2);
  answerState[HERE] = state; hear(state);
  answerWal[HERE] = answerWal[HERE] | wal[REMOTE];
  overlapped[HERE] = overlapped[HERE] || forcing[THERE]
}

#define MAY_DEMOTE (changes < CHANGES && WRITES(site[HERE]))
#define MAY_PROMOTE (changes < CHANGES && !WRITES(site[HERE]) && !drill[HERE] && !confined[REMOTE])
#define FORCED_ENOUGH (OUTCOME && WAL && (forced[0] || forced[1]))
#define MAY_FORCE (changes < CHANGES && !FORCED_ENOUGH && (!WRITES(site[HERE]) || (!HAS_PRIMARY(HERE) && KEPT_OUT)))
#define ALL_ANSWERED (answered[HERE] == 3 || (answered[HERE] && !RULE(ASK_EVERY_SERVER)))
#define CAUGHT_UP(server) (HAS(wal[server], answerWal[HERE]) || !RULE(NEED_WAL))
#define CURRENT (siteMark[REMOTE] == site[THERE])
#define EXCUSES(server) (!WRITES(siteMark[server]) && (siteMark[server] == site[THERE] || !RULE(EXCUSE_WITH_STORE)))
#define ERROR_NEEDS_CONFIRMATION (RULE(ERROR_IS_RUNNING) && !EXCUSES(REMOTE ^ 1))
#define NEEDS_CONFIRMATION (RULE(CONFIRM_BY_ROLE) -> WRITES(siteMark[REMOTE]) : primary[REMOTE])

/* A late answer to demote or to promote --force is an agent's question, followed by the step without an answer. */
proctype commands(byte me) {
end:
  do
  /* demote, and demote --force */
  :: d_step { MAY_DEMOTE && (!confined[REMOTE] || WRITES(siteMark[REMOTE]) || !RULE(DEMOTE_SEES_DRILL)) ->
       CHECK(DRILL_IGNORED, !drillPrimary[REMOTE] || WRITES(siteMark[REMOTE]));
       hear(ANSWER_BY(DEMOTE_ASKS)); write(FOLLOWING);
       CHECK(RIGHT_PASSES, !CURRENT || NUMBER(site[THERE]) < NUMBER(site[HERE])) }
  :: d_step { MAY_DEMOTE -> write(FOLLOWING) }
  /* confirm */
  :: d_step { cold[HERE] && !KEPT_OUT ->
       cold[HERE] = false; booted[HERE] = false; trusted[HERE] = !RULE(CONFIRM_ONCE);
       site[HERE] = (RULE(CONFIRM_IN_PLACE) -> site[HERE] : STATE(WRITING, NEXT)) }
  /* promote: the servers answer one by one, and at any later time the command is killed, or its write arrives. */
  :: d_step { MAY_PROMOTE && GRANTS(siteMark[REMOTE]) -> collect(siteMark[REMOTE]) }
  :: d_step { MAY_PROMOTE && receipt[REMOTE] && GRANTS(receipt[REMOTE]) -> collect(receipt[REMOTE]) }
  :: d_step { answered[HERE] ->
       REACH(NEITHER_PROMOTES, ALL_ANSWERED && !HAS_PRIMARY(HERE) && wal[me] == BIT(HERE) && answerWal[HERE] == BIT(THERE));
       dropAnswers() }
  :: d_step { MAY_PROMOTE && ALL_ANSWERED && CAUGHT_UP(me) && (CAUGHT_UP(PEER) || !RULE(WAL_ON_ALL_SERVERS)) &&
       (!(confined[me] || confined[PEER]) || !RULE(PROMOTE_SEES_DRILL)) ->
       CHECK(ONE_WRITER, overlapped[HERE] || !(WRITES(site[THERE]) || HAS_PRIMARY(THERE)));
       REACH(FORCE_OVERLAPS, HAS_PRIMARY(THERE) && WRITES(site[THERE]));
       owed[HERE] = (overlapped[HERE] -> 0 : owed[THERE]); yielded[THERE] = !overlapped[HERE];
       promoted(!overlapped[HERE]); dropAnswers();
       NOTE(switched[HERE] = true) }
  /* promote --force, with an answer and without. The administrator confirms whatever is asked. */
  :: d_step { MAY_FORCE ->
       CHECK(CONFIRMED, NEEDS_CONFIRMATION || !(CURRENT && WRITES(site[THERE])));
       hear(siteMark[REMOTE]); force(CURRENT); bothWrite[HERE] = NEEDS_CONFIRMATION;
       record(bothWrite[HERE]); bothWrite[HERE] = BOOTS && bothWrite[HERE] }
  /* One server replies with an error, and the other answers or is silent. The write is that of the steps beside this. */
  :: d_step { MAY_FORCE -> CHECK(CONFIRMED, ERROR_NEEDS_CONFIRMATION || !(primary[REMOTE] && WRITES(site[THERE]))) }
  :: d_step { MAY_FORCE -> force(false); record(false) }
  :: d_step { MAY_FORCE && TAKEOVERS -> force(false); record(true) }
  /* promote --drill, and demote --drill. Each changes the revision of "site". */
  :: d_step { DRILLS && !WRITES(site[HERE]) && !drill[HERE] && WRITES(other[HERE]) ->
       drill[HERE] = true; dropAnswers(); NOTE(drilled[HERE] = true) }
  :: d_step { drill[HERE] -> drill[HERE] = false; dropAnswers() }
  od
}

#define IN_WAL (wal[0] | wal[1] | wal[2] | wal[3])
inline rewind(server, source) {
  kept = kept | (RULE(KEEP_DIVERGED) -> wal[server] & ~wal[source] : 0);
  wal[server] = wal[server] & wal[source];
  kept = kept & ~IN_WAL;
  tested[server] = tested[server] && tested[source];
  CHECK(COMMITS_KEPT, (IN_WAL | kept) == commits)
}

#define SOLE_WRITER(s) (HERE == s && !WRITES(site[THERE]) && !HAS_PRIMARY(THERE))
inline checkOutcomes() {
  REACH(THERE_AND_BACK, SOLE_WRITER(0) && switched[0] && !forced[0] && !forced[1] && wal[me] == (BIT(0) | BIT(1)));
  REACH(LOST_SITE_RETURNS, SOLE_WRITER(0) && stayedOut[0] && switched[0] && wal[me] == BIT(1) && kept == BIT(0));
  REACH(TAKEN_BACK, SOLE_WRITER(0) && forced[0] && !switched[1] && !WRITES(siteMark[PEER]) && wal[me] == BIT(0));
  REACH(SWITCH_AFTER_DRILL, SOLE_WRITER(1) && forced[1] && switched[1] && wal[me] == BIT(0) && kept == BIT(1));
  REACH(DRILL_ENDS, SOLE_WRITER(1) && drilled[1] && switched[1] && wal[me] == BIT(0))
}

inline lead() {
  owed[HERE] = wal[me]; elected[HERE] = wal[me] != 0
}

#define OUTRANKS (WRITES(other[HERE]) && other[HERE] < site[HERE])
#define LEFT_BEHIND (OUTRANKS && (!bothWrite[HERE] || !RULE(WAIT_BESIDE_WRITER)))
#define NEEDS_NO_ANSWER (!cold[HERE] || LEFT_BEHIND || !RULE(WAIT_WHEN_COLD))
#define RELIABLE (CURRENT || siteMark[REMOTE] == siteMark[REMOTE ^ 1] || !RULE(ANSWER_WITH_STORE))
#define NEWEST_MARK MAX(siteMark[REMOTE], siteMark[REMOTE ^ 1])
#define REPLACED (WRITES(NEWEST_MARK) && NEWEST_MARK > site[HERE])
inline elect(booting, staysOut) {
  if
  :: staysOut ->
       CHECK(LATER_IN, !later[HERE]);
       CHECK(DRILL_IGNORED, !DRILLS || everPromoted[THERE]);
       CHECK(NO_HARM, booting && WRITES(reported[HERE]));
       REACH(UNKNOWN_ORDER, forced[HERE] && lastForced == HERE && !switched[THERE]);
       NOTE(stayedOut[HERE] = true)
  :: else ->
       CHECK(COLD_OUT, !booted[HERE] || !REPLACED || (OUTRANKS && !bothWrite[HERE]));
       cold[HERE] = false; booted[HERE] = false;
       CHECK(EARLIER_OUT, !booting || !WRITES(reported[HERE]) || reported[HERE] < site[HERE]);
       CHECK(REPLACED_OUT, !told[HERE] || told[HERE] != other[HERE]);
       CHECK(NOTHING_LOST, HAS(wal[me], owed[HERE]));
       CHECK(ONE_WRITER, !yielded[HERE]);
       CHECK(DRILL_APART, !tested[me] || adopted[0] || adopted[1]);
       primary[me] = true; forcing[HERE] = false; lead(); rewind(PEER, me);
       checkOutcomes()
  fi
}

#define MARKED (RULE(READ_EVERY_MARK) -> MAX(siteMark[me], siteMark[PEER]) : siteMark[me])
#define BEHIND (wal[me] != wal[PEER] && HAS(wal[PEER], wal[me]))
#define CANDIDATE (WRITES(site[HERE]) && !HAS_PRIMARY(HERE) && !HAS_DRILL_PRIMARY(HERE) && !confined[me] && \
  (!replacedBy[HERE] || replacedBy[HERE] != other[HERE]) && \
  (siteMark[me] == site[HERE] || !RULE(MARK_BEFORE_LOCK)) && (elected[HERE] -> HAS(wal[me], owed[HERE]) : !BEHIND))

#define MAY_JOIN (drill[HERE] && !primary[me] && (confined[me] || !RULE(CONFINE_FIRST)))
#define KEEPS_TESTS (tested[me] && !adopted[HERE] && !WRITES(site[HERE]))
#define WANTS_CONFINED (drill[HERE] || (KEEPS_TESTS && RULE(CONFINE_AFTERWARDS)))
inline checkConfined() {
  CHECK(DRILL_APART, confined[me] || !KEEPS_TESTS || adopted[THERE])
}

proctype agent(byte me) {
end:
  do
  :: d_step { other[HERE] != siteMark[REMOTE] -> hear(siteMark[REMOTE]) }
  :: d_step { WRITES(site[HERE]) || !primary[me] || !RULE(STOP_BEFORE_MARK) ->
       siteMark[me] = site[HERE]; otherMark[HERE] = other[HERE]; forcing[HERE] = false;
       namedMark[me] = named[HERE]; meantMark[me] = meant[HERE];
       receipt[me] = (RULE(LIVE_ANSWER) || WRITES(site[HERE]) -> receipt[me] : site[HERE]);
       if
       :: CHANGES == 4 -> /* the shortcut that keeps this search small */
            other[THERE] = site[HERE]; otherMark[THERE] = site[HERE]; reported[THERE] = site[HERE]
       :: else
       fi }
  /* The site learns that it was replaced. */
  :: d_step { TAKEOVERS && WRITES(site[HERE]) && namedMark[REMOTE] && siteMark[REMOTE] >= other[HERE] &&
       (primary[REMOTE] || !RULE(FROM_PRIMARY)) && (namedMark[REMOTE] == NUMBER(site[HERE]) || !RULE(PRESENT_NUMBER)) ->
       CHECK(NO_FALSE_STOP, primary[REMOTE] && meantMark[REMOTE] == NUMBER(site[HERE]));
       hear(siteMark[REMOTE]); told[HERE] = other[HERE]; replacedBy[HERE] = RULE(REMEMBER_TAKEOVER) * other[HERE];
       primary[me] = primary[me] && !RULE(STOP_IF_REPLACED); primary[PEER] = primary[PEER] && !RULE(STOP_IF_REPLACED);
       CHECK(REPLACED_OUT, !HAS_PRIMARY(HERE)) }
  /* A standby restarts, a drill gets its primary, which writes at once, and the other server follows that. */
  :: d_step { DRILLS && !primary[me] && !drillPrimary[me] && confined[me] != WANTS_CONFINED ->
       confined[me] = WANTS_CONFINED; checkConfined() }
  :: d_step { MAY_JOIN && !HAS_PRIMARY(HERE) && !HAS_DRILL_PRIMARY(HERE) && !BEHIND ->
       drillPrimary[me] = true; tested[me] = true; checkConfined();
       siteMark[me] = (RULE(DRILL_KEEPS_STATE) -> siteMark[me] : STATE(WRITING, NEXT)) }
  :: d_step { MAY_JOIN && drillPrimary[PEER] && !tested[me] ->
       rewind(me, PEER); wal[me] = wal[PEER]; tested[me] = true; checkConfined() }
  /* An ordinary failover, and a first election with an answer and without. */
  :: d_step { CANDIDATE && !booted[HERE] && !(OUTCOME && KEPT_OUT) -> elect(false, KEPT_OUT && !RULE(ONLY_AT_BOOT)) }
  :: d_step { CANDIDATE && (!cold[HERE] || (RELIABLE && siteMark[REMOTE] >= other[HERE])) ->
       reported[HERE] = MAX(reported[HERE], siteMark[REMOTE]);
       hear(ANSWER_BY(ASK_AT_BOOT)); elect(true, KEPT_OUT) }
  :: d_step { CANDIDATE && NEEDS_NO_ANSWER -> elect(true, KEPT_OUT && RULE(REMEMBER_ANSWER)) }
  /* All machines of the site boot. */
  :: d_step { BOOTS && WRITES(site[HERE]) && !HAS_PRIMARY(HERE) -> cold[HERE] = !trusted[HERE]; booted[HERE] = true }
  /* The store is restored or emptied. Nothing uses it until the keys are rebuilt, so that is one step. */
  :: d_step { !HAS_PRIMARY(HERE) && !OUTCOME ->
       later[HERE] = later[HERE] && site[HERE] == MARKED;
       named[HERE] = (siteMark[me] == MARKED -> namedMark[me] : namedMark[PEER]);
       meant[HERE] = (siteMark[me] == MARKED -> meantMark[me] : meantMark[PEER]);
       site[HERE] = (RULE(DISTRUST_RESTORED) -> MARKED : PAIRED(HERE));
       cold[HERE] = cold[HERE] && WRITES(site[HERE]); booted[HERE] = booted[HERE] && WRITES(site[HERE]);
       other[HERE] = otherMark[HERE]; reported[HERE] = other[HERE];
       forcing[HERE] = false; dropAnswers() }
  od
}

#define FOLLOWS(source) (!drill[HERE] && !drillPrimary[me] && (!confined[source] || !RULE(NO_WAL_FROM_DRILL)) && \
  !WRITES(siteMark[me]) && (otherMark[HERE] >= siteMark[source] || !RULE(MARK_BEFORE_WAL)))
#define NEWEST(source) (otherMark[HERE] == siteMark[source])
inline follow(source) {
  if
  :: d_step { FOLLOWS(source) && !tested[me] && (wal[me] != wal[source] || tested[source]) && HAS(wal[source], wal[me]) ->
       wal[me] = wal[source]; tested[me] = tested[source];
       CHECK(DRILL_APART, !tested[me] || adopted[0] || adopted[1]);
       REACH(DRILL_TAKES_OVER, tested[me] && primary[source]) }
  :: d_step { FOLLOWS(source) && !WAL && primary[source] && siteMark[source] == site[THERE] -> followed[HERE] = true }
  /* A site that follows another primary has given up the commits that this primary lacks. */
  :: d_step { FOLLOWS(source) && (tested[me] || !HAS(wal[source], wal[me])) && (primary[source] || !RULE(REWIND_TO_PRIMARY)) &&
       (NEWEST(source) || !RULE(REWIND_TO_NEWEST)) ->
       rewind(me, source);
       owed[HERE] = owed[HERE] & (primary[source] && NEWEST(source) && !WRITES(site[HERE]) -> wal[source] : commits) }
  fi
}

proctype postgres(byte me) {
end:
  do
  :: d_step { primary[me] && WAL && !HAS(commits, BIT(HERE)) ->
       wal[me] = wal[me] | BIT(HERE); commits = commits | BIT(HERE); lead() }
  :: d_step { primary[PEER] && wal[me] != wal[PEER] && HAS(wal[PEER], wal[me]) -> wal[me] = wal[PEER] }
  :: follow(REMOTE)
  :: follow((REMOTE ^ 1))
  /* A primary stops or crashes. */
  :: d_step { primary[me] -> primary[me] = false }
  :: d_step { drillPrimary[me] -> drillPrimary[me] = false }
  od
}

init {
  byte me;
  atomic {
    primary[0] = true;
    changes = (BOOTS || TAKEOVERS -> CHANGES - 3 : 0);
    for (me : 0 .. 3) {
      site[HERE] = PAIRED(HERE); siteMark[me] = site[HERE];
      other[HERE] = PAIRED(THERE); otherMark[HERE] = other[HERE]; reported[HERE] = other[HERE];
      run commands(me); run agent(me); run postgres(me)
    }
  }
}
