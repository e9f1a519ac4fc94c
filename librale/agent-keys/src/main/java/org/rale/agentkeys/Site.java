package org.rale.agentkeys;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * This cluster as one of two sites: the value of {@link Key#SITE}.
 *
 * @param serial rises with every change, including those that keep the state
 * @param required while a promotion chooses the first primary, the WAL that this server must have.
 *     It is {@link Position#ZERO} if the promotion was forced, and null at all other times
 * @param restoredOn the timeline with which the last restore of the database began; 0 if none
 * @param demotedOn the highest timeline that the site had given out at its last demotion. Its
 *     servers may lose all traces of that one, and its store may be restored (P-04)
 * @param followed whether the site has followed a primary of the other one since its last demotion.
 *     A demotion that only undoes a promotion, before a primary was chosen, does not count
 * @param drillsFrom the first timeline that a drill may have begun since the site last chose a real
 *     primary; 0 if it has held none since
 * @param drillShift what the last drill has added to each server's port; 0 if there was none, and
 *     if release 0.9 began it
 * @param replaces the other site's number as this one knew it, if this site was promoted by force
 *     in order to replace that one (P-20); otherwise 0
 */
public record Site(
    SiteState state,
    long serial,
    Pairing pairing,
    @Nullable Position required,
    long restoredOn,
    long demotedOn,
    boolean followed,
    long drillsFrom,
    int drillShift,
    long replaces) {

  public static final Site NONE = new Site(SiteState.NONE, 0, Pairing.NONE, null, 0, 0, false);

  /** Creates a site that has held no drill. */
  public Site(
      SiteState state,
      long serial,
      Pairing pairing,
      @Nullable Position required,
      long restoredOn,
      long demotedOn,
      boolean followed) {
    this(state, serial, pairing, required, restoredOn, demotedOn, followed, 0, 0, 0);
  }

  /** Reverses {@link #encode}; returns {@link #NONE} for an empty text. */
  public static Site parse(String value) {
    if (value.isEmpty()) {
      return NONE;
    }
    Map<String, String> fields = Text.fields(value);
    return new Site(
        SiteState.parse(fields),
        number(fields, "serial"),
        new Pairing(
            name(fields, "pairing"),
            !"second".equals(fields.get("side")),
            number(fields, "paired-on"),
            name(fields, "salt")),
        fields.containsKey("required-tl")
            ? new Position(number(fields, "required-tl"), number(fields, "required-lsn"))
            : null,
        number(fields, "restored-on"),
        number(fields, "demoted-on"),
        "1".equals(fields.get("followed")),
        number(fields, "drills-from"),
        parseDrillShift(fields),
        number(fields, "replaces"));
  }

  /** Returns the field drill-shift, which may be negative; 0 if it is missing or malformed. */
  public static int parseDrillShift(Map<String, String> fields) {
    String text = fields.getOrDefault("drill-shift", "");
    return text.matches("-?[0-9]{1,5}") ? Integer.parseInt(text) : 0;
  }

  private static long number(Map<String, String> fields, String field) {
    return Math.max(0, Text.number(fields.getOrDefault(field, "")));
  }

  private static String name(Map<String, String> fields, String field) {
    String text = fields.getOrDefault(field, "");
    return Text.isName(text) ? text : "";
  }

  public String encode() {
    return "version=1 "
        + state.encode()
        + (" serial=" + serial)
        + (" pairing=" + pairing.id())
        + (" side=" + (pairing.first() ? "first" : "second"))
        + (" paired-on=" + pairing.timeline())
        + (" salt=" + pairing.salt())
        + (" restored-on=" + restoredOn)
        + (" demoted-on=" + demotedOn)
        + (" followed=" + (followed ? 1 : 0))
        + (drillsFrom == 0 ? "" : " drills-from=" + drillsFrom)
        + (drillShift == 0 ? "" : " drill-shift=" + drillShift)
        + (replaces == 0 ? "" : " replaces=" + replaces)
        + (required == null
            ? ""
            : " required-tl=" + required.timeline() + " required-lsn=" + required.lsn());
  }

  public boolean isPaired() {
    return state.role() != SiteState.Role.UNPAIRED;
  }

  /** Returns whether the site has been promoted, but has yet to choose its first primary. */
  public boolean isChoosing() {
    return (state.writes() || state.isDrill()) && required != null;
  }

  /**
   * Returns whether the site has been promoted by force, and has yet to choose its first primary.
   */
  public boolean isTakingOver() {
    return state.writes() && Position.ZERO.equals(required);
  }

  /** Returns whether no server may take the lock. */
  public boolean hasNoLeader() {
    return state.follows() || isChoosing();
  }

  /** Returns whether the site may archive WAL, and add to or remove from its backups (P-19). */
  public boolean keepsBackups() {
    return !hasNoLeader() && !state.isDrill();
  }

  /** Returns whether data on this timeline have the writes of a drill that no takeover has kept. */
  public boolean isOfDrill(long timeline) {
    return !state.writes()
        && drillsFrom != 0
        && timeline >= drillsFrom
        && pairing.ownsTimeline(timeline);
  }

  /**
   * Returns whether this site has begun the timeline since its last promotion, and still writes.
   */
  public boolean hasBegun(long timeline) {
    return state.writes()
        && timeline > Math.max(demotedOn, pairing.timeline())
        && pairing.ownsTimeline(timeline);
  }

  public boolean isNewerThan(Site other) {
    return state.number() != other.state.number()
        ? state.number() > other.state.number()
        : serial > other.serial;
  }

  /** Returns the number for a promotion that follows this timeline (P-04). */
  public long timelineAfter(long highest) {
    return isPaired()
        ? pairing.next(Math.max(highest, Math.max(demotedOn, drillsFrom - 1)))
        : highest + 1;
  }

  /** Returns the site in this role, with a number above its own and above the other site's. */
  public Site become(SiteState.Role role, SiteState other) {
    long number = pairing.next(Math.max(state.number(), other.number()));
    return new Site(
        new SiteState(role, number),
        serial + 1,
        pairing,
        null,
        restoredOn,
        demotedOn,
        followed,
        drillsFrom,
        drillShift,
        0);
  }

  /** Returns the site with the record that it takes the place of the other one. */
  public Site replacing(SiteState other) {
    return new Site(
        state,
        serial + 1,
        pairing,
        required,
        restoredOn,
        demotedOn,
        followed,
        drillsFrom,
        drillShift,
        other.number());
  }

  public Site requiring(@Nullable Position wal) {
    return new Site(
        state,
        serial + 1,
        pairing,
        wal,
        restoredOn,
        demotedOn,
        followed,
        drillsFrom,
        drillShift,
        replaces);
  }

  /** Returns the site once it has chosen its first primary, whose history then counts. */
  public Site opened() {
    long drills = state.isDrill() ? drillsFrom : 0;
    return new Site(
        state,
        serial + 1,
        pairing,
        null,
        restoredOn,
        demotedOn,
        followed,
        drills,
        drillShift,
        replaces);
  }

  /** Returns the site at the start of a drill, when it has given out timelines up to this one. */
  public Site beginningDrill(long timeline, int portShift) {
    SiteState next = new SiteState(SiteState.Role.DRILL, state.number());
    long first = drillsFrom == 0 ? timelineAfter(timeline) : drillsFrom;
    return new Site(
        next,
        serial + 1,
        pairing,
        Position.ZERO,
        restoredOn,
        demotedOn,
        followed,
        first,
        portShift,
        0);
  }

  /** Returns the site after a drill, in which it has given out timelines up to this one. */
  public Site endingDrill(long timeline) {
    long highest = Math.max(demotedOn, timeline);
    return new Site(
        state.shown(),
        serial + 1,
        pairing,
        null,
        restoredOn,
        highest,
        followed,
        drillsFrom,
        drillShift,
        0);
  }

  public Site withPairing(Pairing next) {
    return new Site(
        state,
        serial + 1,
        next,
        required,
        restoredOn,
        demotedOn,
        followed,
        drillsFrom,
        drillShift,
        replaces);
  }

  public Site withRestoredOn(long timeline) {
    return new Site(
        state,
        serial + 1,
        pairing,
        required,
        timeline,
        demotedOn,
        followed,
        drillsFrom,
        drillShift,
        replaces);
  }

  /** Returns the site after a demotion, at which it had given out timelines up to this one. */
  public Site demoted(SiteState other, long timeline) {
    SiteState next = become(SiteState.Role.FOLLOWING, other).state;
    return new Site(
        next,
        serial + 1,
        pairing,
        null,
        restoredOn,
        Math.max(demotedOn, timeline),
        false,
        drillsFrom,
        drillShift,
        0);
  }

  public Site havingFollowed() {
    return new Site(
        state,
        serial + 1,
        pairing,
        required,
        restoredOn,
        demotedOn,
        true,
        drillsFrom,
        drillShift,
        replaces);
  }

  /** Forgets all timelines, because those of another database begin at 1 again. */
  public Site withOtherDatabase() {
    Pairing next = new Pairing(pairing.id(), pairing.first(), 0, pairing.salt());
    return new Site(state, serial + 1, next, required, 0, 0, followed, 0, drillShift, replaces);
  }
}
