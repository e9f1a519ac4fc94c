package org.rale.pg.server.configuration;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.SharedConfiguration;

/**
 * Decides what becomes of a server's pg_hba.conf under a version of the shared configuration. A
 * file whose block was edited or removed stays as it is, because only its administrator knows which
 * rules are right. It is pure, and its texts are in Latin-1.
 *
 * @param file the present contents of pg_hba.conf
 */
public record RulesUpdate(String file, RulesRecord record, String node, String replicationUser) {

  /** What an administrator has agreed to. Each includes those before it. */
  public enum Consent {
    NONE,
    /** The rules are to replace a server's own, if it has had no block. */
    SHARE,
    /** An edited file may get its block back, if it has the shared rules anyway. */
    DISCARD_EQUIVALENT,
    DISCARD
  }

  /**
   * @param edited whether the file stays as it is, although it lacks the version's block
   * @param dropsLines whether the former file has lines that no version could bring back
   */
  record Result(String file, RulesRecord record, boolean edited, boolean dropsLines) {}

  Result to(SharedConfiguration shared, Consent consent) {
    if (shared.hasEncryptedRule()) {
      // Without one of the rules, a later one might admit its clients.
      return new Result(file, record, false, false);
    } else if (shared.rules().isEmpty()) {
      return new Result(SharedBlock.withoutMarkers(file), RulesRecord.NONE, false, false);
    }
    List<String> wanted = blockOf(shared);
    Optional<List<String>> block = SharedBlock.rulesIn(file);
    if (block.equals(Optional.of(wanted))) {
      return new Result(file, record.next(node, wanted, file), false, false);
    }
    boolean equivalent =
        meanings(SharedBlock.rulesToShare(file, replicationUser)).equals(meanings(wanted));
    if (!record.exists()
        && block.isEmpty()
        && !equivalent
        && consent == Consent.NONE
        && InitialRules.are(wanted)) {
      // Nobody has chosen these rules for a database that was restored or adopted since the set-up.
      String own = lines(AccessRule.in(file).stream().filter(this::replicates));
      return new Result(file, record.next(node, wanted, own), true, false);
    }
    boolean intact = block.isPresent() && record.vouchesFor(block.get(), node);
    boolean imported = equivalent && !record.isLatest(wanted);
    boolean discarded =
        consent == Consent.DISCARD || (equivalent && consent == Consent.DISCARD_EQUIVALENT);
    if (record.exists() && !intact && !imported && !discarded) {
      return new Result(file, record, true, false);
    }
    // A copy outside the block would keep a rule in force after its removal.
    boolean absorbs = equivalent && !SharedBlock.localRules(file, replicationUser).isEmpty();
    String next;
    if (block.isEmpty() && record.exists() && (consent == Consent.DISCARD || !absorbs)) {
      next = restored(shared);
    } else if (absorbs) {
      next = SharedBlock.withRules(SharedBlock.withoutMarkers(file), shared, replicationUser);
    } else {
      next = SharedBlock.withRules(file, shared, replicationUser);
    }
    return new Result(next, record.next(node, wanted, next), false, absorbs || !intact);
  }

  /**
   * Like {@link #to}, for a version from a store that has lost the one in the files. Its rules may
   * include one that was removed since, so they replace the block only if somebody has chosen them.
   * The record then names the version's block, and the file counts as edited from now on.
   */
  Result toUnrelated(SharedConfiguration shared, Consent consent) {
    boolean chosen = consent == Consent.SHARE || consent == Consent.DISCARD;
    return !chosen && wouldReplaceBlock(shared)
        ? new Result(file, record.next(node, blockOf(shared), file), true, false)
        : to(shared, consent);
  }

  /** Returns whether {@link #to} would put other rules in force, in place of an intact block. */
  boolean wouldReplaceBlock(SharedConfiguration shared) {
    return SharedBlock.isIn(file)
        && !meanings(SharedBlock.rules(to(shared, Consent.NONE).file()))
            .equals(meanings(SharedBlock.rules(file)));
  }

  private static List<String> blockOf(SharedConfiguration shared) {
    return SharedBlock.rules(SharedBlock.latin1(String.join("\n", shared.rules())));
  }

  /**
   * Returns the file as it was before its block was removed, since whatever has replaced it may
   * lack the rules for replication. The other site's rules depend on the pairing and on drills, so
   * the present ones stay.
   */
  private String restored(SharedConfiguration shared) {
    return lines(AccessRule.in(file).stream().filter(AccessRule::isForOtherSite))
        + lines(AccessRule.of(record.above()).stream().filter(rule -> !rule.isForOtherSite()))
        + "\n"
        + SharedBlock.ofRules(shared.rules())
        + lines(AccessRule.of(record.below()).stream().filter(rule -> !rule.isForOtherSite()));
  }

  private boolean replicates(AccessRule rule) {
    return rule.isForReplication(replicationUser);
  }

  private static String lines(Stream<AccessRule> rules) {
    return rules.map(rule -> rule.text() + "\n").collect(Collectors.joining());
  }

  private static List<List<?>> meanings(List<String> rules) {
    return AccessRule.of(rules).stream().<List<?>>map(AccessRule::meaning).distinct().toList();
  }
}
