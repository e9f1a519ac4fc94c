package org.rale.access;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.request.Secret;

/**
 * The cluster's join tokens.
 *
 * @param lastNodeId the highest node id that is known to have been used
 * @param open the tokens that had not expired at the last change
 */
public record Invitations(int lastNodeId, List<Invitation> open) {
  public static final Invitations NONE = new Invitations(0, List.of());

  public Invitations {
    open = List.copyOf(open);
  }

  /**
   * One token.
   *
   * @param hash of its secret
   * @param expiresMs in milliseconds since 1970
   * @param claim null until a machine uses the token
   */
  public record Invitation(Bytes hash, long expiresMs, @Nullable Claim claim) {}

  /**
   * The one machine that may use a token.
   *
   * @param machine the hash of the random text that the machine sent
   * @param address as HOST:PORT
   */
  public record Claim(Bytes machine, int nodeId, String name, String address) {}

  /** Hashes a secret. A fast hash suffices, since the secret is random. */
  public static Bytes hash(Secret secret) {
    try {
      return Bytes.wrap(
          MessageDigest.getInstance("SHA-256")
              .digest(secret.text().getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK provides SHA-256", e);
    }
  }

  /** Returns the invitations that have not expired at this time, in milliseconds since 1970. */
  public Invitations validAt(long nowMs) {
    return new Invitations(
        lastNodeId, open.stream().filter(each -> nowMs < each.expiresMs()).toList());
  }

  /** Returns the invitations without those claimed for a node that is not, or not yet, a member. */
  public Invitations withoutOutsiders(IntPredicate isMember) {
    List<Invitation> kept = new ArrayList<>(open);
    kept.removeIf(each -> each.claim != null && !isMember.test(each.claim.nodeId()));
    return new Invitations(lastNodeId, kept);
  }

  public Optional<Invitation> find(Secret secret) {
    Bytes hash = hash(secret);
    return open.stream().filter(each -> each.hash().equals(hash)).findFirst();
  }

  /** Adds the invitation, or replaces the one with its hash, and records a node id as used. */
  public Invitations with(Invitation invitation, int usedNodeId) {
    List<Invitation> next = new ArrayList<>(open);
    next.removeIf(each -> each.hash().equals(invitation.hash()));
    next.add(invitation);
    return new Invitations(Math.max(lastNodeId, usedNodeId), next);
  }
}
