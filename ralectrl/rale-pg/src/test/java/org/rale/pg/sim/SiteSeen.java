package org.rale.pg.sim;

import org.rale.sim.Coverage;

/**
 * What a run with two sites can go through. A long run must reach each once in a thousand seeds.
 */
enum SiteSeen implements Coverage.Situation {
  DEMOTED("demotions"),
  PROMOTED("planned promotions"),
  FORCED("forced promotions"),
  LATE_COMMAND_APPLIED("writes of killed commands that were applied late"),
  LATE_COMMAND_VOID("writes of killed commands that were void"),
  BOTH_WRITE("primaries that opened while the other site had one"),
  STAYED_OUT("seconds in which a server stayed out for a later promotion"),
  STOPPED_FOR_TAKEOVER("primaries that stopped because their site was replaced"),
  UNCONFIRMED("seconds in which a server waited for the other site after a cold boot"),
  CONFIRMED("confirmations after a cold boot"),
  FORCED_PAST_ERROR("forced promotions that needed consent because of an error"),
  DRILL_BEGUN("drills begun"),
  DRILL_ENDED("drills ended"),
  DRILL_MADE_REAL("primaries that opened with the writes of a drill after a takeover"),
  HINT_FOLLOWED("printed commands that would have changed a site"),
  HINT_FOLLOWED_IN_DRILL("such commands during a drill"),
  STORE_RESTORED("restores of the store at a following site"),
  DATABASE_RESTORED("databases restored"),
  FORMER_DATABASE_REPLACED("former databases replaced on request"),
  REPAIRED("rewinds and clones from the other site"),
  COMMITS_SET_ASIDE("clones that kept commits which their source lacked"),
  TRIAL_SWITCH("switches there and back that had to need no repair"),
  TRIAL_TAKE_BACK("demotions that had to be taken back without loss"),
  TRIAL_BOTH_WRITE("promotions beside production that had to stop no primary"),
  TRIAL_REPLACED("sites that had to stop when the line returned"),
  TRIAL_OTHER_NUMBER("takeovers of an outdated number that had to stop no primary"),
  TRIAL_DRILL("drills that production had to ignore, even across a reboot"),
  TRIAL_DISASTER("lost sites that had to stay out"),
  TRIAL_COLD_BOOT("sites that had to wait after a power failure, and then write again"),
  TRIAL_ABSENCE("faults of the other site that had to delay no commit"),
  TRIAL_FAILOVER("failovers that had to end in time");

  private final String words;

  SiteSeen(String words) {
    this.words = words;
  }

  @Override
  public String words() {
    return words;
  }

  @Override
  public double perThousandSeeds() {
    return 1;
  }
}
