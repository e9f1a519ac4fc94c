package org.rale.pg.admin;

import java.util.List;
import java.util.Optional;
import org.rale.pg.rules.model.SiteReply;

/**
 * What in the database would let a second writable copy of it harm production. A list is absent if
 * no server has answered.
 *
 * @param subscriptions the enabled ones, each with its database
 * @param writers the roles and databases that override a read-only default of the server
 */
public record Exposure(Optional<List<String>> subscriptions, Optional<List<String>> writers) {

  public static final Exposure UNKNOWN = new Exposure(Optional.empty(), Optional.empty());

  private static final String SUBSCRIPTIONS =
      """
      select format('%I in the database %I', subname, datname)
        from pg_subscription join pg_database d on d.oid = subdbid
        where subenabled order by datname, subname
      """;

  private static final String WRITERS =
      """
      select coalesce(nullif(concat_ws(' in ', 'the role ' || quote_ident(rolname),
          'the database ' || quote_ident(datname)), ''), 'all roles')
        from pg_db_role_setting left join pg_database d on d.oid = setdatabase
          left join pg_roles r on r.oid = setrole, unnest(setconfig) item
        where case when split_part(item, '=', 1) = 'default_transaction_read_only'
          then not split_part(item, '=', 2)::boolean end
        order by 1
      """;

  boolean isComplete() {
    return subscriptions.isPresent() && writers.isPresent();
  }

  static Exposure read(SiteSurvey survey, List<SiteReply> local) throws InterruptedException {
    return new Exposure(survey.list(local, SUBSCRIPTIONS), survey.list(local, WRITERS));
  }
}
