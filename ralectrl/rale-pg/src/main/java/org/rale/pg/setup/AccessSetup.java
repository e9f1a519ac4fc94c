package org.rale.pg.setup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.client.config.ConfigFile;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.owner.FileErrors;
import org.rale.owner.Root;
import org.rale.pg.host.Disk;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.InitialRules;
import org.rale.pg.store.ClusterStore;
import org.rale.request.Secret;
import org.rale.settings.EditorText;
import org.rale.settings.Place;
import org.rale.tls.TrustFile;

/** Makes the certificates, logins and rules with which the servers admit each other and clients. */
record AccessSetup(
    DraftSettings draft, Account postgres, LocalRaled raled, Path scripts, SetupListener listener) {
  private static final SecureRandom RANDOM = new SecureRandom();

  private static final Path PACKAGED_AUTHORITY = Path.of("/var/lib/rale/tls");

  /** A certificate, by the prefix of its settings. */
  private record Identity(String prefix, String kind, String name, String hosts) {}

  /** The name of the replication role, of the client certificate, and of the role in raled. */
  private String role() {
    return "rale_" + draft.get("cluster");
  }

  private Issuer issuer() {
    return new Issuer(draft, postgres, raled, scripts, listener);
  }

  private List<Identity> identities() {
    return List.of(
        new Identity("ssl", "server", draft.get("node") + "-postgresql", "=" + draft.get("host")),
        new Identity("replication", "client", role(), ""));
  }

  /**
   * Fails unless {@link #useCertificates} has what it needs. It changes nothing.
   *
   * @param paired whether another site will log in to this server
   */
  void checkCertificates(@Nullable Path supplied, boolean paired) throws Failure {
    if (!raled.hasTls()) {
      throw Failure.failed(
          "certificates need an authority, but this machine's raled has no TLS",
          "Turn it on as operate/SECURITY.md describes.");
    }
    List<String> files =
        identities().stream()
            .flatMap(each -> Stream.of(each.name + ".crt", each.name + ".key"))
            .toList();
    if (supplied == null
        ? raled.authority() == null
        : !files.stream().allMatch(file -> Files.isReadable(supplied.resolve(file)))) {
      throw Failure.failed(
          supplied == null
              ? "PostgreSQL needs certificates, and this node lacks the authority's key"
                  + " (tls_ca_key_file)"
              : "a certificate or key is missing in " + supplied,
          ("On the machine that has the key, run \"rale-certificates node DIR %s%s\" and, once for"
               + " all servers, \"rale-certificates user DIR %s\". Copy %s to a directory here, and"
               + " name that with --certificates. Or do without TLS for PostgreSQL: use --passfile"
               + " on all servers.")
              .formatted(
                  identities().getFirst().name,
                  identities().getFirst().hosts,
                  role(),
                  String.join(", ", files)));
    }
    if (paired && supplied != null) {
      FollowedSite.requireUsable(supplied.resolve(identities().getFirst().name + ".crt"));
    }
  }

  /** One client certificate is the login to both the other servers and raled. */
  void useCertificates(@Nullable Path supplied) throws Failure {
    Path authority = supplied == null ? raled.authority() : null;
    if (authority != null) {
      exposeCertificates();
    }
    Path ca = readableCa();
    for (Identity identity : identities()) {
      Path key = draft.home.resolve(identity.kind + ".key");
      Path copy = draft.home.resolve(identity.kind + ".crt");
      Path certificate = copy;
      if (authority != null) {
        certificate =
            authority.resolve(
                "pg-%s-%s-%s.crt"
                    .formatted(draft.get("cluster"), draft.get("node"), identity.kind));
        issuer().issue(identity.name + identity.hosts, key, certificate);
        if (!postgres.test("-r", certificate)) {
          put(copy, raled.account().read(certificate));
          // Under another name, a rotation knows that it can't replace the one in use.
          raled
              .account()
              .change(
                  authority,
                  "mv",
                  certificate.toString(),
                  certificate.resolveSibling("copied-" + Disk.name(certificate)).toString());
          certificate = copy;
        }
      } else {
        Path directory = Objects.requireNonNull(supplied);
        put(key, readSupplied(directory.resolve(identity.name + ".key")));
        put(copy, readSupplied(directory.resolve(identity.name + ".crt")));
      }
      if (certificate.equals(copy)) {
        listener.warn(
            "the certificates in "
                + draft.home
                + " are not renewed automatically: replace them before they expire");
      }
      draft.set(identity.prefix + "_ca_file", ca);
      draft.set(identity.prefix + "_cert_file", certificate);
      draft.set(identity.prefix + "_key_file", key);
    }
    draft.set("rale_ca_file", ca);
    draft.set("rale_cert_file", draft.get("replication_cert_file"));
    draft.set("rale_key_file", draft.get("replication_key_file"));
    admit(role(), null);
  }

  /**
   * Restores what an existing rale-pg.conf needs from raled, which may have been installed again.
   */
  void repair() throws Failure {
    Path authority = raled.authority();
    for (Identity identity : identities()) {
      Path certificate = draft.path(identity.prefix + "_cert_file");
      if (authority != null && authority.equals(certificate.getParent())) {
        exposeCertificates();
        Path key = draft.path(identity.prefix + "_key_file");
        if (!Files.exists(certificate)
            || !Files.exists(key)
            || !issuer().hasIssued(authority, certificate)
            || (draft.moved() && !identity.hosts.isEmpty())) {
          issuer().issue(identity.name + identity.hosts, key, certificate);
        } else if (!identity.hosts.isEmpty()) {
          issuer().addMachineNames(certificate);
        }
      } else if (draft.moved() && certificate.isAbsolute() && !identity.hosts.isEmpty()) {
        listener.warn("replace " + certificate + " by a certificate for " + draft.get("host"));
      }
    }
    if (draft.get("replication_user").equals(role())
        && !draft.get("rale_cert_file").isEmpty()
        && draft.get("rale_cert_file").equals(draft.get("replication_cert_file"))) {
      admit(role(), null);
    } else if (!draft.get("rale_login_file").isEmpty()) {
      admitLoginOnFile();
    }
  }

  /**
   * PostgreSQL's user may pass through raled's directories, where only certificates are readable.
   */
  private void exposeCertificates() throws Failure {
    Path authority = Objects.requireNonNull(raled.authority());
    if (authority.equals(PACKAGED_AUTHORITY) && !postgres.test("-r", raled.caFile())) {
      for (Path directory : List.of(Disk.parent(authority), authority)) {
        raled.account().change(directory, "chmod", "o+x", directory.toString());
      }
      listener.changed("let other users read the certificates in " + authority);
    }
  }

  private Path readableCa() throws Failure {
    Path ca = raled.caFile();
    if (postgres.test("-r", ca) && Text.consistsOf(ca.toString(), "_./-")) {
      return ca;
    }
    Path copy = draft.home.resolve("ca.crt");
    put(
        copy,
        new TrustFile(copy, postgres.readIfPresent(copy))
            .updatedTo(raled.account().read(ca), listener::warn));
    return copy;
  }

  static String readSupplied(Path file) throws Failure {
    try (InputStream in = Root.read(file)) {
      return new String(in.readNBytes(Subprocess.MAX_BYTES), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw Failure.failed(
          "could not read " + file + ": " + FileErrors.reason(e),
          "Check its name and permissions.");
    }
  }

  /** Makes a password login to raled, and uses a password for replication. */
  void usePasswords(@Nullable Path supplied) throws Failure {
    draft.set("passfile", draft.home.resolve("pgpass"));
    providePassfile(supplied);
    String user = userIn(postgres.read(draft.path("passfile")));
    draft.set("replication_user", user);
    listener.warn(
        "PostgreSQL gets no certificate: unless its own configuration has TLS, replication and"
            + " clients are not encrypted");
    useStorePassword();
  }

  /** Keeps the passwords that the servers have used so far; the text may be empty. */
  void useImportedPasswords(String passfile) throws Failure {
    if (!passfile.isEmpty()) {
      draft.set("passfile", draft.home.resolve("pgpass"));
      put(draft.path("passfile"), Account.bytesOf(passfile));
    }
    useStorePassword();
  }

  private void useStorePassword() throws Failure {
    if (raled.hasTls()) {
      draft.set("rale_ca_file", readableCa());
    } else {
      listener.warn(
          "raled has no TLS, so its traffic and its logins can be read on the network: see"
              + " operate/SECURITY.md");
    }

    draft.set("rale_login_file", draft.home.resolve("raled_login"));
    if (!Files.exists(draft.path("rale_login_file"))) {
      // A user of its own, because a new password for an existing one could lock out a primary.
      put(draft.path("rale_login_file"), role() + "_" + randomHex(4) + ":" + randomHex(24) + "\n");
    }
    admitLoginOnFile();
  }

  /** A login that an administrator has made is left to the administrator. */
  private void admitLoginOnFile() throws Failure {
    String[] login = postgres.readIfPresent(draft.path("rale_login_file")).strip().split(":", 2);
    if (login.length == 2 && login[0].matches(role() + "_[0-9a-f]{8}")) {
      admit(login[0], new Secret(login[1]));
    }
  }

  /** Fills the file that the setting passfile names: from the user's, or with a new password. */
  void providePassfile(@Nullable Path supplied) throws Failure {
    Path file = draft.path("passfile");
    String given = supplied == null ? null : readPassfile(supplied);
    if (given != null) {
      var _ = userIn(given);
    }
    if (!Files.exists(file)) {
      put(
          file,
          given != null
              ? given
              : "*:*:*:" + draft.get("replication_user") + ":" + randomHex(24) + "\n");
    } else if (given != null && !given.equals(forLibpq(postgres.read(file)))) {
      throw Failure.failed(
          file + " exists, and differs from " + supplied, "Remove it, or leave out --passfile.");
    }
  }

  /** Returns the user's passfile {@link #forLibpq}. Its passwords may be in any encoding. */
  static String readPassfile(Path supplied) throws Failure {
    String bytes = forLibpq(readSupplied(supplied));
    if (bytes.lines().anyMatch(line -> !line.startsWith("#") && line.contains("\0"))) {
      throw ConfigFile.invalid(EditorText.nulByteIn(new Place(supplied.toString(), 0)));
    }
    return bytes;
  }

  /** libpq would take a byte order mark for a part of the host's name. */
  private static String forLibpq(String bytes) {
    return bytes.replaceFirst("^\u00ef\u00bb\u00bf", "").replace("\r\n", "\n");
  }

  /** Returns the role of a passfile's first entry. */
  static String userIn(String passfile) throws Failure {
    Matcher entry =
        Pattern.compile("(?m)^(?!#)(?:(?:\\\\.|[^:\\\\\\n])*:){3}([^:\\n]+):.").matcher(passfile);
    if (!entry.find()) {
      throw Failure.usage(
          "the passfile has no entry", "Write a line such as *:*:*:replicator:PASSWORD");
    }
    return entry.group(1).equals("*") ? "replicator" : entry.group(1);
  }

  private static String randomHex(int count) {
    byte[] bytes = new byte[count];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private void admit(String user, @Nullable Secret password) throws Failure {
    String cluster = draft.get("cluster");
    if (raled.admit(user, password, role(), cluster)) {
      listener.changed(
          "gave raled's user %s the keys below %s".formatted(user, ClusterStore.prefix(cluster)));
    }
  }

  /** The rules name no address, so they hold for every machine that is added later. */
  String replicationRules() {
    return AccessRule.forReplication(
        draft.get("replication_user"), !draft.get("replication_cert_file").isEmpty());
  }

  /** Writes the file that becomes pg_hba.conf of a new database. */
  void provideRules() throws Failure {
    draft.set("hba_file", draft.home.resolve("initial_pg_hba.conf"));
    Path file = draft.path("hba_file");
    if (file.isAbsolute() && !Files.exists(file)) {
      boolean tls = !draft.get("ssl_cert_file").isEmpty();
      put(
          file,
          replicationRules() + InitialRules.text(tls, draft.settings().sharedConfiguration()));
    } else if (draft.fresh && !postgres.read(file).contains(replicationRules())) {
      throw Failure.failed(
          file + " exists, and lacks the rules for replication", "Remove it, and run this again.");
    }
  }

  /** Writes one of the set-up's own files, which only PostgreSQL's user may read. */
  void put(Path file, String text) throws Failure {
    if (!postgres.readIfPresent(file).equals(text)) {
      postgres.write(file, text, /* secret= */ true);
      listener.changed("wrote " + file);
    }
  }
}
