package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.SEGMENT;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.data.Replacement;

final class BackgroundMaintenanceTest {
  @TempDir Path home;
  private Host host;
  private Replacement replacement;
  private BackgroundMaintenance maintenance;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    Files.createDirectories(host.settings().stateDirectory());
    replacement = new Replacement(host);
    maintenance =
        new BackgroundMaintenance(
            host, new ServerLog(host), replacement, new ConfigurationKeeper(host), Runnable::run);
  }

  @ParameterizedTest
  @CsvSource({"false, true, true", "true, false, true", "true, true, false"})
  void replacedDataStayUntilTheCloneWorksAndHasEveryTablespace(
      boolean confirmed, boolean complete, boolean stay) throws Exception {
    database(replacement.begin(false));
    replacement.finish(false);
    maintenance.setConfirmed(confirmed);
    maintenance.run(new Server.Empty(), null, complete);
    assertThat(host.data().has(Sibling.REPLACED)).isEqualTo(stay);
  }

  @Test
  void savedWalStaysWhileTheStoreDoesNotSayWhatIsArchived() throws Exception {
    Path saved = write(host.data().file(UnarchivedWal.DIRECTORY).resolve(SEGMENT), "WAL");
    maintenance.removeArchived(Data.NONE, ClusterState.EMPTY);
    assertThat(saved).exists();
  }
}
