package org.rale.pg.cli;

import java.nio.file.Path;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.text.Shell;

/**
 * The shell commands for working with the copy of a {@link CopyDialog}. Each starts one process, so
 * that a sudo before it applies to all of its work. The reader replaces DATABASE and TABLE.
 *
 * @param primary the options by which psql reaches the cluster, quoted for a shell
 * @param forRoot whether they must first become the copy's owner
 */
record CopyCommands(Host copy, String primary, boolean forRoot) {
  /** pg_dump omits partitions and child tables, and has an option for them only from version 16. */
  private static final String FAMILY =
      "with recursive f(r) as (select \\$t\\$$2\\$t\\$::regclass union select inhrelid::regclass"
          + " from pg_inherits, f where inhparent = r) select r from f";

  String connect() {
    return asOwner() + onCopy("psql") + " -d DATABASE";
  }

  /** With --single-transaction, psql would commit even if pg_dump failed halfway. */
  String copyTable() {
    return script(
            "t=$(%s -d \"$1\" -XAtc \"%s\")".formatted(onCopy("psql"), FAMILY),
            "mapfile -t t <<<\"$t\"",
            "{ echo \"begin;\"; %s -d \"$1\" --strict-names \"${t[@]/#/-t}\"; echo \"commit;\"; } | %s -d \"$1\" -X -v ON_ERROR_STOP=1"
                .formatted(onCopy("pg_dump"), onPrimary()))
        + " - DATABASE TABLE";
  }

  /**
   * Returns a command that fails unless the table has as many rows in the cluster as in the copy.
   */
  String compareTable() {
    String count = " -d \"$1\" -XAtc \"select count(*) from $2\")";
    return script(
            "a=$(" + onCopy("psql") + count,
            "b=$(" + onPrimary() + count,
            "echo \"$a rows in the copy, $b in the cluster\"",
            "test \"$a\" = \"$b\"")
        + " - DATABASE TABLE";
  }

  /**
   * After a reboot there is no server to stop, but its socket is left. Root can delete the files,
   * but pg_ctl refuses root, and the server would then outlive its directory.
   */
  String remove() {
    Path data = copy.data().path();
    return script(
        "as=()",
        "((EUID)) || as=(%s)".formatted(runuser()),
        "\"${as[@]}\" %s -D %s -m immediate stop || true"
            .formatted(Shell.word(copy.program("pg_ctl")), data),
        "rm -rf %1$s %1$s.* %2$s/.s.PGSQL.*".formatted(data, Disk.parent(data)));
  }

  private String onCopy(String program) {
    Settings settings = copy.settings();
    return "%s -h %s -p %d -U %s"
        .formatted(
            Shell.word(copy.program(program)),
            settings.socketDirectory(),
            settings.address().port(),
            Shell.word(settings.superuser()));
  }

  private String onPrimary() {
    return Shell.word(copy.program("psql")) + " " + primary;
  }

  private String script(String... commands) {
    return asOwner() + "bash -eo pipefail -c " + Shell.word(String.join("; ", commands));
  }

  private String asOwner() {
    return forRoot ? runuser() + " " : "";
  }

  private static String runuser() {
    return "runuser -u " + Shell.word(Host.user()) + " -- env -C /";
  }
}
