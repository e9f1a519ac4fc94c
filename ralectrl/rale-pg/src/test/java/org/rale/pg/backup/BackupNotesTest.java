package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** Unless pgBackRest can annotate, the notes go into a file of the server. */
final class BackupNotesTest {
  private static final String FIRST = ScriptedRepository.label(1, "F");
  private static final String SECOND = ScriptedRepository.label(2, "F");

  private Host host;
  private ScriptedRepository pgbackrest;
  private BackupNotes notes;

  @BeforeEach
  void install(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    pgbackrest = new ScriptedRepository(host, home.resolve("pgbackrest"));
    pgbackrest.list("F F", /* pending= */ false);
    notes = new BackupNotes(pgbackrest.repository());
  }

  @Test
  void b03NoteGoesIntoTheRepositoryIfThatCanTakeIt() throws Exception {
    pgbackrest.acceptAnnotations();
    notes.put(FIRST, Map.of(Soundness.READ, "5"));

    assertThat(pgbackrest.annotated()).contains("--set=" + FIRST, "--annotation=rale-pg-read=5");
    assertThat(host.data().file("rale-pg.backup-notes")).doesNotExist();
  }

  @Test
  void b03NotesAddUpAndYieldToThoseOfTheRepository() throws Exception {
    notes.put(FIRST, Map.of(Soundness.DAMAGE, SECOND + " a is missing"));
    notes.put(FIRST, Map.of(Soundness.READ, "5", Soundness.KEEP, "9"));
    Soundness soundness = new Soundness(pgbackrest.repository().catalog());

    assertThat(soundness.damage(FIRST)).contains("a is missing");
    assertThat(soundness.read(FIRST)).contains(Instant.ofEpochSecond(5));
    assertThat(soundness.catalog().annotation(FIRST, Soundness.KEEP)).isEqualTo("1");
    assertThat(soundness.read(SECOND)).isEmpty();
  }

  @Test
  void b03NotesOfAnotherStanzaProveNothing() throws Exception {
    Catalog plain = pgbackrest.repository().catalog();
    notes.put(FIRST, Map.of(Soundness.READ, "5"));
    Repository other =
        new Repository(new Tools(host, new Runner(host)), List.of("unused", "--stanza=other"));

    assertThat(new BackupNotes(other).addTo(plain)).isEqualTo(plain);
  }

  @Test
  void notesEndWithTheirBackup() throws Exception {
    notes.put(FIRST, Map.of(Soundness.READ, "5"));
    pgbackrest.list("- F", /* pending= */ false);
    assertThat(pgbackrest.repository().catalog().annotations()).containsOnlyKeys(SECOND);

    notes.put(SECOND, Map.of(Soundness.READ, "6"));
    assertThat(Disk.read(host.data().file("rale-pg.backup-notes"))).doesNotContain(FIRST);
  }
}
