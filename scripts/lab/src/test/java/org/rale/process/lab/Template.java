package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;

/**
 * The disks of a stopped cluster that INIT, JOIN and setup made, and the classes that they loaded.
 */
record Template(Path directory) {
  static Template of(ClusterSpec spec) {
    return new Template(
        Cache.get("template", key(spec), directory -> make(spec, directory, false)));
  }

  /** Returns machines that have only gone through INIT and JOIN. */
  static Template ofSecondSite(ClusterSpec spec) {
    return new Template(Cache.get("second", key(spec), directory -> make(spec, directory, true)));
  }

  private static String key(ClusterSpec spec) {
    // With the date, no certificate comes near its renewal. The mode is set in each copy.
    StringBuilder key = new StringBuilder(LocalDate.now(ZoneOffset.UTC) + " " + spec.servers());
    key.append(Cache.fingerprint(spec.postgresql().resolve("postgres")));
    for (Release release : spec.releases()) {
      key.append(
          Cache.isNamed() && release.equals(Release.CURRENT) ? "current" : release.fingerprint());
    }
    if (!Cache.isNamed()) {
      key.append(
          Cache.fingerprint(
              unchecked(() -> Path.of(Template.class.getResource("Template.class").toURI()))));
    }
    return key.toString();
  }

  /** Returns two sites of which the second follows, as the parts "first" and "second". */
  static Template ofPairedSites(ClusterSpec spec) {
    return new Template(Cache.get("paired", key(spec), directory -> pair(spec, directory)));
  }

  Template part(String name) {
    return new Template(directory.resolve(name));
  }

  private static ClusterSpec standard(ClusterSpec spec) {
    return new ClusterSpec(
        spec.servers(),
        "on",
        "fast",
        spec.postgresql(),
        null,
        spec.releases(),
        List.of(),
        List.of(),
        Database.TIDY);
  }

  private static void pair(ClusterSpec spec, Path directory) {
    try (TwoSites sites = new TwoSites(standard(spec), /* paired= */ false)) {
      try {
        sites.start();
        sites.pair();
        sites.first().load().stop();
        sites.second().load().stop();
        // Each copy's load begins with the same IDs.
        sites.first().primary().sql("truncate public.load");
        stopAgents(sites.first());
        sites.second().servers().forEach(Server::stopAgent);
        saveDisks(sites.first(), directory.resolve("first"));
        saveDisks(sites.second(), directory.resolve("second"));
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("could not pair the sites; see " + sites.keepLogs("template"), e);
      }
    }
  }

  private static void saveDisks(PgCluster cluster, Path directory) {
    cluster.machines().forEach(Machine::stopRaled);
    cluster.machines().forEach(Machine::powerOff);
    cluster.site.hub.script(
        """
        cd /run/lab
        rm -rf m?/home/rale/data.rale m?/home/rale/data.log m?/home/store/log/*
        mkdir -p -m 700 %1$s/disks
        cp -a --sparse=always --parents m?/home %1$s/disks
        """
            .formatted(Namespace.quote(directory)));
  }

  private static void make(ClusterSpec spec, Path directory, boolean secondSite) {
    try (PgCluster cluster = new PgCluster(standard(spec), new Site(null), secondSite)) {
      try {
        cluster.createMachines(null);
        formStore(cluster);
        if (!secondSite) {
          setUp(cluster);
          stopAgents(cluster);
        }
        saveDisks(cluster, directory);
        cluster.site.hub.script(
            """
            cd /run/lab
            for module in raled ralectrl; do
              # Lambdas come last, because Java omits those whose class it has not loaded.
              sed -e '/^#/d; / source: /d; /[$]Proxy/d; /^[^@]/s/ .*//' shared/$module.*.classes | sort -ru >%1$s/$module.classes
            done
            """
                .formatted(Namespace.quote(directory)));
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            "could not make the template; see " + cluster.keepLogs("template"), e);
      }
    }
  }

  private static void formStore(PgCluster cluster) {
    Machine first = cluster.machine(1);
    String patience = "--timeout=" + Site.PATIENCE.toSeconds();
    for (Machine machine : cluster.machines()) {
      machine.powerOn();
      if (machine == first) {
        machine.ralectrl(patience, "INIT", "--address", machine.address()).require();
      } else {
        String token =
            first.shell(
                "ralectrl --config " + Machine.RALED_CONF + " " + patience + " TOKEN 2>/dev/null");
        machine.ralectrl(patience, "JOIN", token, "--address", machine.address()).require();
      }
    }
  }

  private static void setUp(PgCluster cluster) {
    cluster.servers().forEach(server -> server.setup().require());
    createSchema(cluster.primary());
    cluster.awaitReplication(Site.PATIENCE);
    cluster.primary().ralePg("status").require();
  }

  /** Peer authentication admits this JVM as root, so the access rules stay as they are. */
  static void createSchema(Server primary) {
    primary
        .run(
            "psql",
            "-Xq",
            "-v",
            "ON_ERROR_STOP=1",
            "-c",
            """
            create role root superuser login;
            create role app login password 'app';
            create table public.load (id bigint primary key);
            grant all on public.load to app;
            grant create on schema public to app\
            """)
        .require();
  }

  private static void stopAgents(PgCluster cluster) {
    Server primary = cluster.primary();
    // The primary's agent would hand over to a running standby.
    cluster.standbys().forEach(Server::stopAgent);
    primary.stopAgent();
    for (Server server : cluster.servers()) {
      // Under systemd, setup chooses this directory.
      server.configureAgent("state_directory = " + Server.STATE);
    }
  }

  void copyTo(Site site) {
    site.hub.script("cp -a " + Namespace.quote(directory) + "/disks/* " + Site.ROOT);
  }

  /** Returns a class archive, which saves much of the processor time of each start. */
  Path archive(Site site, Release release, String module) {
    String home = System.getProperty("java.home");
    return Cache.get(
            "classes",
            home + Runtime.version() + release.fingerprint(module),
            target ->
                site.hub.script(
                    "%s/bin/java -Xshare:dump -Xmx256m -XX:+UseG1GC -XX:-UsePerfData -XX:SharedClassListFile=%s -XX:SharedArchiveFile=%s/classes.jsa -cp %s"
                        .formatted(
                            Namespace.quote(home),
                            Namespace.quote(directory.resolve(module + ".classes")),
                            Namespace.quote(target),
                            Namespace.quote(release.jar(module)))))
        .resolve("classes.jsa");
  }
}
