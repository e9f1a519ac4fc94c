package org.rale.pg.cli;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.RestoredBackups;
import org.rale.agentkeys.Text;
import org.rale.client.output.Columns;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.backup.ArchivedWal;
import org.rale.pg.backup.BackupAudit;
import org.rale.pg.backup.Branches;
import org.rale.pg.backup.Catalog;
import org.rale.pg.backup.GivenUp;
import org.rale.pg.backup.Lineage;
import org.rale.pg.backup.Period;
import org.rale.pg.backup.Repository;
import org.rale.pg.backup.Soundness;
import org.rale.pg.backup.Stanza;
import org.rale.pg.backup.WalDump;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.protocol.JsonLine;
import org.slf4j.helpers.NOPLogger;

/**
 * The command backup list. It asks pgBackRest on this server, and so works while another command
 * has the agents busy.
 */
record BackupList(Dialog dialog, Settings settings) {
  private static final Columns COLUMNS = Columns.fixed("  ", -35, -4, -23, 8, 8, -7, 0);

  /** The process becomes the owner of the data directory. */
  void print(BackupPolicy policy, ClusterState state) throws Failure {
    try {
      Optional<Owner> owner = Owner.along(settings.dataDirectory());
      if (owner.isPresent()) {
        Root.become(owner.get());
      } else if (Root.isCurrentUser()) {
        throw Failure.failed(
            "no other user than root owns " + settings.dataDirectory(), "Run rale-pg setup first.");
      }
      Host host = new Host(settings, NOPLogger.NOP_LOGGER);
      Stanza stanza = new Stanza(new Tools(host, new Runner(host)), policy, dialog::warn);
      Catalog catalog = stanza.catalog();
      if (catalog.databases().isEmpty()
          && state.site().state().shown().follows()
          && !dialog.namesRepository()) {
        printBackups(catalog, Set.of(), state);
        dialog.json.strings("ranges", List.of()).strings("gaps", List.of());
        dialog.say("The repository has no stanza yet. Backups begin when this site is promoted.");
        return;
      }
      Catalog.Database database =
          catalog
              .current()
              .orElseThrow(() ->
                  Failure.failed(
                      "%s has no stanza %s".formatted(policy.path(), policy.stanza()),
                      "Check that the repository is reachable, and the name given by"
                          + " --stanza."));
      ArchivedWal archive = new ArchivedWal(stanza, catalog, database);

      printBackups(catalog, GivenUp.in(policy, host, state).backups(catalog), state);
      // After a restore of the store, the agent may follow another policy.
      if (!dialog.namesRepository() && !BackupHold.of(state).holds()) {
        printReading(Repository.of(new Tools(host, new Runner(host)), policy), policy);
      }
      try (WalDump events = new WalDump(new Tools(host, new Runner(host)), stanza, database)) {
        printBranches(Branches.of(archive, events, policy, host, state));
      }
    } catch (IOException e) {
      throw OperationException.of(e).toFailure();
    } catch (OperationException e) {
      throw e.toFailure();
    }
  }

  private void printReading(Repository repository, BackupPolicy policy)
      throws IOException, OperationException {
    Optional<String> reason = BackupAudit.whyUnread(repository, policy);
    dialog.json.field("reads_backups", reason.isEmpty());
    reason.ifPresent(why -> dialog.say("New backups are not read back, because " + why + "."));
  }

  private void printBackups(Catalog catalog, Set<String> givenUp, ClusterState state) {
    dialog.say(COLUMNS.row("backup", "type", "ended", "size", "timeline", "version", "proof"));
    JsonLine json = dialog.json.name("backups").open('[');
    Soundness soundness = new Soundness(catalog);
    for (Catalog.Backup backup : catalog.backups()) {
      Optional<Instant> read = soundness.read(backup.label());
      Optional<Instant> restored = RestoredBackups.when(state, backup.label());
      Optional<String> damage = soundness.damage(backup.label());
      dialog.say(
          COLUMNS.row(
              backup.label(),
              backup.type(),
              RestoreTarget.format(backup.ended()),
              Text.size(backup.bytes()),
              Long.toString(backup.end().timeline()),
              backup.database().version(),
              proof(read, restored)
                  + damage.map(reason -> "  damaged: " + reason).orElse("")
                  + (givenUp.contains(backup.label()) ? "  history given up" : "")
                  + (backup.damaged() ? "  damaged: corrupt pages" : "")
                  + (backup.isMisdated(Instant.now()) ? "  dated in the future" : "")));
      json.open('{')
          .field("label", backup.label())
          .field("type", backup.type())
          .field("ended", backup.ended().toString())
          .field("bytes", backup.bytes())
          .field("timeline", backup.end().timeline())
          .field("version", backup.database().version())
          .field("damaged", backup.damaged() || damage.isPresent())
          .field("given_up", givenUp.contains(backup.label()));
      damage.ifPresent(reason -> json.field("damage", reason));
      read.ifPresent(time -> json.field("read", time.toString()));
      restored.ifPresent(time -> json.field("restored", time.toString()));
      json.close('}');
    }
    json.close(']');
  }

  private static String proof(Optional<Instant> read, Optional<Instant> restored) {
    return Stream.concat(
            read.stream().map(time -> "read " + RestoreTarget.format(time)),
            restored.stream().map(time -> "restored " + RestoreTarget.format(time)))
        .reduce((first, second) -> first + ", " + second)
        .orElse("none");
  }

  private void printBranches(Branches branches) throws IOException, OperationException {
    List<Lineage> all = branches.candidates();
    if (all.size() == 1) {
      List<Period.Range> ranges =
          Period.ranges(Period.leadingTo(all.getFirst(), branches), branches);
      dialog.say(
          all.getFirst().backups().isEmpty() ? "No backup leads to the present database." : "");
      printRanges(ranges, all.getFirst());
      return;
    }
    record Branch(Lineage lineage, String description, List<Period.Range> ranges) {}
    List<Branch> found = new ArrayList<>();
    for (Lineage each : all) {
      // Its number leads to the right data only since its last restore.
      List<Period> periods = Period.leadingTo(each, branches);
      found.add(
          new Branch(
              each, branches.describe(each), Period.ranges(List.of(periods.getLast()), branches)));
    }
    dialog.warn("the archive has " + all.size() + " branches, so a restore needs --timeline");
    JsonLine json =
        dialog
            .json
            .strings("ranges", List.of())
            .strings("gaps", List.of())
            .name("branches")
            .open('[');
    for (Branch branch : found) {
      dialog.say("");
      dialog.say("On " + branch.description() + ":");
      json.open('{')
          .field("timeline", branch.lineage().timeline())
          .field("parent", branch.lineage().fork().timeline())
          .field("fork", Position.format(branch.lineage().fork().lsn()))
          .strings(
              "backups", branch.lineage().backups().stream().map(Catalog.Backup::label).toList());
      printRanges(branch.ranges(), branch.lineage());
      json.close('}');
    }
    json.close(']');
  }

  private void printRanges(List<Period.Range> ranges, Lineage lineage) {
    JsonLine json = dialog.json.name("ranges").open('[');
    for (Period.Range range : ranges) {
      dialog.say(
          "The archive covers %s to %s."
              .formatted(RestoreTarget.format(range.from()), RestoreTarget.format(range.to())));
      json.open('{')
          .field("from", range.from().toString())
          .field("to", range.to().toString())
          .close('}');
    }
    List<String> gaps =
        lineage.backups().stream()
            .flatMap(backup -> lineage.gapAfter(backup).stream())
            .distinct()
            .toList();
    json.close(']').strings("gaps", gaps);
    gaps.forEach(segment -> dialog.warn("the archive lacks the WAL segment " + segment));
  }
}
