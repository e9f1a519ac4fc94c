package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Source;

/**
 * Answers the queries of a {@link Source} from a directory, through a script in place of psql.
 *
 * @param wal its pg_wal
 */
record FakePrimary(Source source, Source.Facts facts, Path wal) {
  private static final String PSQL =
      """
      [[ $* =~ pg_wal/([0-9A-F]{24}) ]] && segment=${BASH_REMATCH[1]}
      case $* in
        *IDENTIFY_SYSTEM*) echo "$identity" ;;
        *TIMELINE_HISTORY*) cat ./*.history ;;
        *pg_is_in_recovery*) echo 'row|0 15 1048576 1' ;;
        *has_function_privilege*) echo 'row|1' ;;
        *pg_current_xact_id*) ;;
        *'min(substr'*) echo 'row|0000000000000001' ;;
        *pg_ls_dir*pg_wal*) printf 'row|%s\\n' *[0-9A-F] ;;
        *pg_database*) echo 'row|' ;;
        *pg_tblspc*) echo 'row|base,base/1 1,global 1262' ;;
        *base64*) base64 "$segment" >"$3" ;;
        *sha256*)
          [[ -f $segment && $* =~ \\(f,\\ ([0-9]+),\\ ([0-9]+) ]] || exit 0
          hash=$(tail -c "+$((BASH_REMATCH[1] + 1))" "$segment" | head -c "${BASH_REMATCH[2]}" | sha256sum)
          echo "row|${hash%% *}" ;;
        *) echo "ERROR: FakePrimary does not know the query $*"; exit 1 ;;
      esac
      """;

  /** Its timeline follows the last fork. It has the relations of {@link PlainFiles#database}. */
  static FakePrimary after(Host host, Position... forks) throws IOException {
    Position end = new Position(forks.length + 1, 9 * FakeWal.SEGMENT);
    Path wal = Files.createTempDirectory(host.data().path().getParent(), "primary");
    FakeWal.saveHistory(wal, end.timeline(), List.of(forks));
    FakePrograms.install(
        host,
        "psql",
        "cd '%s' || exit\nidentity='%s|%s|%s|'\n%s"
            .formatted(wal, PlainFiles.SYSTEM, end.timeline(), Position.format(end.lsn()), PSQL));
    return new FakePrimary(
        new Source(host, new Runner(host), new Address("primary.invalid", 5432)),
        new Source.Facts(
            PlainFiles.SYSTEM, 15, new Wal(end, List.of(forks)), FakeWal.SEGMENT, FakeWal.SEGMENT),
        wal);
  }
}
