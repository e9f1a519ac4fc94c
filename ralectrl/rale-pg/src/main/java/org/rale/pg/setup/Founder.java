package org.rale.pg.setup;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SetupClaim;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.pg.store.ClusterStore;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The server whose set-up makes the database: the key {@code setup}. Only one set-up can write it,
 * so a server that is about to adopt a database is not overtaken by one that would create it.
 *
 * @param certificates whether the standbys log in with certificates, and not with a password
 * @param strict whether the database began in mode strict
 * @param revision 0 if no set-up has begun
 */
record Founder(String node, boolean certificates, boolean strict, long revision) {

  static String key(String cluster) {
    return ClusterStore.prefix(cluster) + SetupClaim.PATH;
  }

  static Founder read(LocalRaled raled, String cluster) throws Failure {
    try {
      Response.Value found =
          (Response.Value) raled.ask(new Request.Get(Bytes.utf8(key(cluster)), false));
      SetupClaim claim = SetupClaim.parse(found.value().toText());
      return new Founder(
          claim.node().isEmpty() ? "another server" : claim.node(),
          claim.certificates(),
          claim.strict(),
          found.revision());
    } catch (Failure e) {
      if (e.code() != ErrorCode.KEY_NOT_FOUND) {
        throw e;
      }
      return new Founder("", false, false, 0);
    }
  }

  /** Returns whether a server may make the cluster's database. */
  boolean admits(String name, ClusterState state) {
    return !state.has(Key.SYSTEM)
        && (revision == 0
            ? state.members().stream().allMatch(member -> member.name().equals(name))
            : node.equals(name));
  }

  /** Makes a server the founder, and returns false if the key has changed since it was read. */
  boolean claim(ClusterStore store, String name, boolean withCertificates, boolean inStrictMode)
      throws Failure {
    if (node.equals(name) && certificates == withCertificates && strict == inStrictMode) {
      return true;
    }
    return store.write(new SetupClaim(name, withCertificates, inStrictMode).submit(revision));
  }
}
