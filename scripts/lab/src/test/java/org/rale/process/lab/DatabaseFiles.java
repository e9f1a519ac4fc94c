package org.rale.process.lab;

import static org.rale.process.lab.Server.DATA;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Gives the stopped servers of a new cluster the origin and the layout of its {@link Database}. */
final class DatabaseFiles {
  static final String TABLESPACE = Server.VOLUME + "/space";

  private static final String ORIGINAL = Machine.SHARED + "/original";
  private static final String WAL = Server.VOLUME + "/wal";

  private DatabaseFiles() {}

  static void prepare(PgCluster cluster) {
    Database database = cluster.spec().database();
    if (!Collections.disjoint(database.traits(), Trait.OF_ORIGIN)) {
      create(cluster.servers().get(0), database);
      cluster.servers().forEach(server -> install(server, server != cluster.machine(1)));
      cluster.store().deleteAll();
    }
    cluster.servers().forEach(server -> arrange(server, database));
  }

  private static void create(Server server, Database database) {
    int megabytes =
        database.has(Trait.SMALL_SEGMENTS) ? 1 : database.has(Trait.LARGE_SEGMENTS) ? 64 : 16;
    String noChecksums = server.majorVersion() >= 18 ? "--no-data-checksums" : "";
    server.shell(
        "initdb -N -D %s --wal-segsize=%d %s %s"
            .formatted(
                ORIGINAL,
                megabytes,
                database.has(Trait.NO_CHECKSUMS) ? noChecksums : "-k",
                database.has(Trait.ICU) ? "--locale-provider=icu --icu-locale=sv" : ""));
    if (database.has(Trait.OLD_AGE)) {
      // The position is about to pass a multiple of 4 GB.
      server.shell(
          "pg_resetwal -e 7 -l %08X00000ABC%08X %s"
              .formatted(database.timeline(), 4096 / megabytes - 1, ORIGINAL));
      server.write(
          "%s/pg_wal/%08X.history".formatted(ORIGINAL, database.timeline()),
          IntStream.range(1, database.timeline())
              .mapToObj("%1$d\t%1$X/A0\tno recovery target specified\n"::formatted)
              .collect(Collectors.joining()));
    }
    server.shell(
        """
        postgres --single -c exit_on_error=on -D %s postgres <<END
        create role root superuser login
        create role %s replication login
        create table load (id bigint primary key)
        END
        """
            .formatted(ORIGINAL, Server.REPLICATION_USER));
  }

  private static void install(Server server, boolean standby) {
    server.shell(
        """
        mv %1$s %1$s.former
        cp -a --sparse=always %2$s %1$s
        if %4$s; then
          touch %1$s/standby.signal
          pg_ctl -D %1$s -l /dev/null -o '-c listen_addresses= -k /run/postgresql' start
          pg_ctl -D %1$s stop
        fi
        cp %1$s.former/{postgresql,pg_hba,pg_ident}.conf %1$s
        rm -rf %1$s.* %3$s/*
        """
            .formatted(DATA, ORIGINAL, Server.STATE, standby));
  }

  private static void arrange(Server server, Database database) {
    for (Trait trait : new TreeSet<>(database.traits())) {
      switch (trait) {
        case TABLESPACE_VOLUME -> server.shell("mkdir -m 700 " + TABLESPACE);
        case WAL_VOLUME ->
            server.shell("mv %1$s/pg_wal %2$s; ln -s %2$s %1$s/pg_wal".formatted(DATA, WAL));
        case LINKED_DATA ->
            server.shell(
                "cd " + Server.VOLUME + "; mkdir larger; mv data larger; ln -s larger/data data");
        case GROUP_ACCESS -> server.shell("chmod -R g+rX " + DATA + "/");
        case OWN_FILES ->
            server.shell(
                "cd "
                    + DATA
                    + "; mkdir scripts; hostname | tee notes scripts/nightly >dump; truncate -s 2M"
                    + " dump; chmod a-w notes");
        default -> {}
      }
    }
    lostAndFound(database).forEach(directory -> server.shellAsRoot("mkdir -m 700 " + directory));
  }

  static List<String> lostAndFound(Database database) {
    return Map.of(
            Trait.TABLESPACE_VOLUME, TABLESPACE, Trait.WAL_VOLUME, WAL, Trait.DATA_VOLUME, DATA)
        .entrySet()
        .stream()
        .filter(volume -> database.has(volume.getKey()))
        .map(volume -> volume.getValue() + "/lost+found")
        .toList();
  }
}
