package org.rale.pg.rules.sites;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.model.SiteReply;

/** The replies of the servers of one site, and what they prove together. */
public record SiteReplies(List<SiteReply> all) {

  public List<SiteReply.Answer> answers() {
    return only(SiteReply.Answer.class);
  }

  /** Returns the errors and the silences. */
  public List<SiteReply.NoAnswer> missing() {
    return only(SiteReply.NoAnswer.class);
  }

  public List<SiteReply.ErrorReply> errors() {
    return only(SiteReply.ErrorReply.class);
  }

  public List<SiteReply.ErrorReply> rejections() {
    return errors().stream().filter(SiteReply.ErrorReply::rejected).toList();
  }

  private <T> List<T> only(Class<T> kind) {
    List<T> found = new ArrayList<>();
    for (SiteReply reply : all) {
      if (kind.isInstance(reply)) {
        found.add(kind.cast(reply));
      }
    }
    return found;
  }

  /**
   * Returns whether the site still has this state. One server that is cut off from its store may
   * have missed a promotion, so its word counts only if all the others agree.
   */
  boolean confirm(SiteState state) {
    List<SiteReply.Answer> agreeing =
        answers().stream()
            .filter(each -> each.hasAgent() && each.report().site().equals(state))
            .toList();
    List<String> named =
        agreeing.stream().flatMap(each -> each.report().servers().keySet().stream()).toList();
    return agreeing.stream().anyMatch(each -> each.report().ready())
        || (!named.isEmpty()
            && agreeing.size() == all.size()
            && agreeing.stream().map(SiteReply.Answer::node).toList().containsAll(named));
  }

  /**
   * Returns the errors of servers that may be the primary. A full primary and a full standby fail
   * alike, so only the answers of the others can rule that out.
   *
   * @param newest the site's state with the highest number that is known
   */
  public List<SiteReply.ErrorReply> errorsOfPossiblePrimaries(SiteState newest) {
    return newest.follows() && confirm(newest) ? List.of() : errors();
  }

  /** Returns a phrase for a site of which no server has answered, with the reasons. */
  public String absence() {
    String reasons = missing().isEmpty() ? "" : " (" + reasons(missing()) + ")";
    return errors().isEmpty()
        ? "no server of the other site answers" + reasons
        : "the other site is running, but replies with an error" + reasons;
  }

  /** Returns a phrase with the address and the reason of each. */
  public static String reasons(List<? extends SiteReply.NoAnswer> replies) {
    return replies.stream()
        .map(each -> each.address().display() + ": " + each.reason())
        .collect(Collectors.joining("; "));
  }
}
