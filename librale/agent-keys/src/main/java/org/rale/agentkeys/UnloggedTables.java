package org.rale.agentkeys;

import java.util.List;

/**
 * The unlogged tables that a change of the primary would empty, as its agent has found them on
 * request.
 *
 * @param survey the revision of {@link Key#SURVEY} that this answers; 0 if there is no answer
 * @param names each table that has rows or may have some, in words such as "public.staging in the
 *     database app"
 * @param more whether there may be others
 * @param filled whether the file of any unlogged table has pages. This is known without a request
 */
public record UnloggedTables(long survey, List<String> names, boolean more, boolean filled) {
  public static final UnloggedTables UNASKED = new UnloggedTables(0, List.of(), false);

  public static final int MAX_NAMES = 20;

  private static final int MAX_NAME_CHARS = 240;

  public UnloggedTables {
    more |= names.size() > MAX_NAMES;
    names =
        names.stream().limit(MAX_NAMES).map(name -> Text.printable(name, MAX_NAME_CHARS)).toList();
  }

  public UnloggedTables(long survey, List<String> names, boolean more) {
    this(survey, names, more, false);
  }

  public UnloggedTables withFilled(boolean found) {
    return new UnloggedTables(survey, names, more, found);
  }
}
