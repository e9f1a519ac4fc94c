package org.rale.pg.host;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Site;
import org.rale.pg.config.Sibling;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;

/** What the work on the local server needs to know of the other site. It is thread-safe. */
public final class RemoteSite {

  /** No file can have this name, so libpq does without one, whatever its variables say. */
  private static final String NO_FILE = "/dev/null/none";

  private final Path passfile;
  private final Map<Address, SiteReply.Answer> answers = new ConcurrentHashMap<>();
  private volatile SiteMark mark;
  private volatile Map<String, Address> callers = Map.of();
  private volatile Shared shared = new Shared(SharedConfiguration.NONE, null);

  /**
   * This site's current version, as the store has it.
   *
   * @param seal null if an administrator has stored it. Otherwise it counts only if this is right
   */
  public record Shared(SharedConfiguration version, @Nullable String seal) {}

  RemoteSite(Path dataDirectory) {
    passfile = Sibling.sitePassfile(dataDirectory);
    mark = SiteMark.parse(Disk.read(Sibling.siteMark(dataDirectory)));
  }

  public SiteMark mark() {
    return mark;
  }

  /** Returns this site, as the mark has it. */
  public Site own() {
    return mark.site();
  }

  public void setMark(SiteMark next) {
    mark = next;
    answers.keySet().removeIf(address -> !has(address));
  }

  /** Returns whether the address is that of a server of the other site. */
  public boolean has(Address address) {
    return mark.other().has(address);
  }

  /** Returns the server's last reply, if that was an answer. */
  public Optional<SiteReply.Answer> answerOf(Address address) {
    return Optional.ofNullable(answers.get(address));
  }

  public void replied(SiteReply reply) {
    switch (reply) {
      case SiteReply.Answer answer -> answers.put(reply.address(), answer);
      case SiteReply.NoAnswer _ -> answers.remove(reply.address());
    }
  }

  /** Returns what a copy of the other site's primary must have instead of that site's settings. */
  public Shared shared() {
    return shared;
  }

  public void setShared(Shared current) {
    shared = current;
  }

  /** Returns the servers whose agents have a session with the local server, by name. */
  public Map<String, Address> callers() {
    return callers;
  }

  public void setCallers(Map<String, Address> servers) {
    callers = Map.copyOf(servers);
  }

  /**
   * Returns libpq's parameters for the sites' login. The password proves both sides, so neither a
   * client certificate nor an authority of this site may take part.
   */
  String login(int version) {
    return login(passfile, version);
  }

  /** The same for a server that has no agent yet. */
  public static String login(Path passfile, int version) {
    String quoted = passfile.toString().replace("\\", "\\\\").replace("'", "\\'");
    return ("user=%s password='' passfile='%s' sslmode=require channel_binding=require"
                + " gssencmode=disable sslrootcert=%s sslcert=%s")
            .formatted(Pairing.LOGIN, quoted, NO_FILE, NO_FILE)
        + (version >= 16 ? " sslcertmode=disable require_auth=scram-sha-256" : "");
  }
}
