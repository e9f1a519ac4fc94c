package org.rale.pg.admin;

import java.util.List;
import java.util.Optional;
import org.rale.pg.rules.model.SiteReply;

/**
 * What in the database would let a second writable copy of it harm production.
 *
 * @param subscriptions the enabled ones, each with its database; absent if no server has answered
 */
public record Exposure(Optional<List<String>> subscriptions) {

  public static final Exposure UNKNOWN = new Exposure(Optional.empty());

  private static final String SUBSCRIPTIONS =
      """
      select format('%I in the database %I', subname, datname)
        from pg_subscription join pg_database d on d.oid = subdbid
        where subenabled order by datname, subname
      """;

  boolean isComplete() {
    return subscriptions.isPresent();
  }

  static Exposure read(SiteSurvey survey, List<SiteReply> local) throws InterruptedException {
    return new Exposure(survey.list(local, SUBSCRIPTIONS));
  }
}
