package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a command reports as done is on disk. {@link PgSetupIT} shows that for rale-pg. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DurableWritesIT {
  /** A running raled makes these, and none needs to survive a reboot. */
  private static final String OF_DAEMON = ".*/(raled\\.(pid|sock)|cluster\\.lock|log(/.*)?)";

  /** Gives the rest of a script the directories of another machine, which has no systemd. */
  private static final String OTHER_MACHINE =
      "for each in etc var/lib var/log run srv; do mount --bind machine/$each /$each; done\n";

  @TempDir Path directory;

  @BeforeEach
  void needsStrace() throws Exception {
    SyncTrace.assumePossible();
    directory = directory.toRealPath();
  }

  @Test
  void traceShowsEachKindOfMissingSync() throws Exception {
    prepare("mkdir a b; touch a/deleted a/mode a/old");

    assertThat(
            faults(
                """
                echo >b/next; mv b/next b/renamed; sync b/renamed b
                echo >b/contents; echo >b/whole; sync b/whole b
                cd a; mkdir directory; ln -s old link; rm deleted; chmod 600 mode; mv old new
                echo >temporary; rm temporary
                """))
        .map(fault -> fault.replace(directory + "/", ""))
        .containsExactly(
            "RENAME_BEFORE_SYNC of b/renamed",
            "CONTENTS of b/contents",
            "CREATION of a/directory",
            "CREATION of a/link",
            "DELETION of a/deleted",
            "CONTENTS of a/mode",
            "CREATION of a/new");
  }

  @Test
  void certificatesKeysAndSecretsAreOnDisk() throws Exception {
    for (String command :
        List.of(
            "new deep/ca n1=127.0.0.1",
            "secret deep/ca/secret",
            "user deep/ca alice",
            "renew deep/ca n1",
            "authority other/ca",
            "request other/pg.key | \"$0\"/scripts/certificates sign deep/ca pg postgres",
            "extend deep/ca n1 db1")) {
      assertThat(faults("\"$0\"/scripts/certificates " + command)).as(command).isEmpty();
    }
    assertThat(directory.resolve("deep/ca/secret")).content().matches("rale2-[0-9a-f]{64}\n");
    assertThat(Files.getPosixFilePermissions(directory.resolve("deep/ca/secret")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void filesOfInitJoinBackupAndRestoreAreOnDisk() throws Exception {
    try (Machines machines = new Machines(Files.createDirectory(directory.resolve("nodes")))) {
      assertThat(faults(setUp(machines, "a", "INIT --data-directory \"$PWD/disk/of/a\"")))
          .isEmpty();
      // JOIN sets aside a key that has no certificate.
      prepare("mkdir -p nodes/b/tls; echo former >nodes/b/tls/ca.key");
      assertThat(faults(setUp(machines, "b", "JOIN " + machines.token("a")))).isEmpty();
      assertThat(faults("\"$0\"/scripts/ralectrl --config nodes/a.conf --timeout 120 BACKUP saved"))
          .isEmpty();

      machines.kill("a");
      // Without hard links, the former cluster.db is copied.
      assertThat(
              SyncTrace.faultsOf(
                  script(
                      "\"$0\"/scripts/raled --config nodes/a.conf --restore saved --replace"
                          + " --exit-when-done"),
                  lasting(),
                  "-e",
                  "inject=?link,linkat:error=EPERM"))
          .isEmpty();
      assertThat(directory.resolve("disk/of/a")).isDirectoryContaining("glob:**.old-*");
    }
  }

  private static String setUp(Machines machines, String node, String command) {
    Machines.PortPair ports = machines.ports(node);
    return ("\"$0\"/scripts/ralectrl --config nodes/%s.conf --timeout 120 %s --name %1$s"
            + " --address 127.0.0.1 --rale-port %d --dstore-port %d")
        .formatted(node, command, ports.rale(), ports.dstore());
  }

  @Test
  void classArchivesAndTheirRemovalAreOnDisk() throws Exception {
    prepare(
        """
        mkdir lib && cp "$0"/scripts/archive "$0"/scripts/java.sh "$0"/rale*/target/rale*.jar lib
        for program in raled ralectrl rale-pg; do echo java/lang/Object >lib/$program.classes; done
        """);

    assertThat(faults("lib/archive")).isEmpty();
    assertThat(faults("lib/archive --remove")).isEmpty();
  }

  /** A copy of the checkout needs no build. Short class lists and a small jlink save a minute. */
  @Test
  @Tag("release")
  void installedProgramsAreOnDisk() throws Exception {
    prepare(
        """
        mkdir -p clone/librale clone/scripts jdk/bin
        (cd "$0" && cp -R --parents pom.xml raled/pom.xml README.md LICENSE conf docs \
          $(find scripts -maxdepth 1 -type f) \
          scripts/packaging scripts/postgresql "$OLDPWD/clone")
        (cd "$0" && cp -R --parents rale*/target/rale*.jar rale*/target/lib "$OLDPWD/clone")
        for list in raled/target/raled ralectrl/target/ralectrl ralectrl/target/rale-pg; do
          mkdir -p clone/${list%/*}/licenses && touch clone/${list%/*}/licenses/THIRD-PARTY.txt
          sed -n 's/^JAVA_RUNTIME_VERSION="\\(.*\\)"/# Java \\1/p' "$JAVA_HOME/release" >clone/$list.classes
          echo java/lang/Object >>clone/$list.classes
        done
        ln -s "$JAVA_HOME/release" jdk && ln -s "$JAVA_HOME/bin/java" jdk/bin
        echo 'for to do :; done; mkdir -p "$to/bin"; cp -P "${0%/*}/java" "$to/bin"' >jdk/bin/jlink
        touch jdk/bin/javac && chmod +x jdk/bin/javac jdk/bin/jlink
        mkdir -p opt/rale/lib/rale && touch opt/rale/lib/rale/earlier.jar
        """);

    assertThat(faults("JAVA_HOME=$PWD/jdk clone/scripts/install --prefix opt/rale")).isEmpty();

    Path lib = directory.resolve("opt/rale/lib");
    assertThat(lib.toFile().list()).containsOnly("rale", "systemd");
    assertThat(lib.resolve("rale/earlier.jar")).doesNotExist();
    assertThat(lib.resolve("rale")).isDirectoryContaining("glob:**/rale-pg-*.jsa");
    assertThat(lib.resolve("../bin").toFile().list())
        .containsOnly("raled", "ralectrl", "rale-pg", "rale-restart", "rale-certificates");
  }

  @Test
  void whatThePackageAndItsServiceChangeOnAMachineIsOnDisk() throws Exception {
    assumeTrue(
        new ProcessBuilder("sh", "-c", "unshare -m setpriv --reuid=1 test -r " + Cli.RALECTRL)
                .start()
                .waitFor()
            == 0,
        "needs root, and a checkout that other users can read");
    assumeTrue(
        !Checkout.ROOT.toString().matches("/(var/lib|srv)/.*"), "the checkout would be hidden");
    prepare(
        """
        chmod 755 .
        mkdir -p machine/etc/systemd/system/multi-user.target.wants machine/var/lib machine/var/log \
          machine/run machine/srv bin rale/lib/rale rale/lib/systemd/system rale/share/rale
        for each in /etc/java*; do [ ! -e $each ] || cp -R $each machine/etc; done
        echo root:x:0:0::/root:/bin/sh >machine/etc/passwd && echo root:x:0: >machine/etc/group
        cp "$0"/conf/package/configure "$0"/scripts/archive rale/lib/rale
        cp "$0"/conf/package/*.service rale/lib/systemd/system
        cp "$0"/conf/package/*.conf rale/share/rale
        cat >bin/systemctl <<END
        case \\$1 in
          enable) ln -sf raled.service /etc/systemd/system/multi-user.target.wants ;;
          start) install -d -o rale /run/rale && setpriv --reuid=rale --regid=rale --init-groups \
            '$0/scripts/raled' --daemon --config /etc/rale/raled.conf --pid-file /run/rale/raled.pid ;;
        esac
        END
        touch bin/deb-systemd-helper && chmod +x bin/*
        """);

    assertThat(faultsOnMachine("cp -R rale /srv; /srv/rale/lib/rale/configure")).isEmpty();

    // A checkout has no template by which INIT would know that this file is unedited.
    prepare("mkdir -p machine/run/systemd/system; rm machine/etc/rale/raled.conf");
    try {
      assertThat(
              faultsOnMachine(
                  ("\"$0\"/scripts/ralectrl --timeout 120 INIT --name a --address 127.0.0.1"
                          + " --rale-port %d --dstore-port %d --data-directory /srv/of/raled")
                      .formatted(Ports.free(), Ports.free())))
          .isEmpty();
    } finally {
      prepare(
          "[ ! -e machine/run/rale/raled.pid ] || kill -KILL $(cat machine/run/rale/raled.pid)");
    }

    prepare("rmdir machine/run/systemd/system");
    assertThat(faultsOnMachine("sh \"$0\"/conf/package/deb/postrm purge")).isEmpty();
    assertThat(directory.resolve("machine/etc/rale")).doesNotExist();
  }

  /** The script's $0 is the checkout. */
  private ProcessBuilder script(String text) {
    ProcessBuilder builder = new ProcessBuilder("sh", "-ec", text, Checkout.ROOT.toString());
    SmallJvm.environment(builder);
    return builder.directory(directory.toFile());
  }

  private void prepare(String text) throws IOException, InterruptedException {
    Process process = script("umask 022\n" + text).redirectErrorStream(true).start();
    String output = process.inputReader().lines().toList().toString();
    assertThat(process.waitFor()).as(output).isZero();
  }

  private Predicate<Path> lasting() {
    return path -> path.startsWith(directory) && !path.toString().matches(OF_DAEMON);
  }

  private List<String> faults(String text) throws IOException, InterruptedException {
    return SyncTrace.faultsOf(script(text), lasting());
  }

  private List<String> faultsOnMachine(String text) throws IOException, InterruptedException {
    ProcessBuilder builder = script(OTHER_MACHINE + "PATH=$PWD/bin:$PATH:/usr/sbin\n" + text);
    builder.command().addAll(0, List.of("unshare", "-m"));
    return SyncTrace.faultsOf(
        builder,
        path ->
            path.toString().matches("/(etc|var/lib|var/log|srv)/.*")
                && !path.toString().matches(OF_DAEMON));
  }
}
