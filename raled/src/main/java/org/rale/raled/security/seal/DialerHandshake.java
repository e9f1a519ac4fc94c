package org.rale.raled.security.seal;

import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.rale.bytes.Bytes;

/**
 * The dialling side of the handshake. It proves its secrets first, since taking over a node's
 * address is harder than dialling a node.
 */
final class DialerHandshake implements SealHandshake {
  private final Secrets secrets;
  private final Supplier<Bytes> binding;
  private final KeyAgreement25519 keys = new KeyAgreement25519();
  private final byte[] greeting = new byte[GREETING_BYTES];

  /** The master key for each secret. Empty before the other side has answered. */
  private final List<byte[]> agreed = new ArrayList<>();

  private boolean offersBinding;

  /**
   * @param secrets at least one
   * @param binding see {@link SealedHandler#dialling}
   */
  DialerHandshake(Secrets secrets, Supplier<Bytes> binding) {
    this.secrets = secrets;
    this.binding = binding;
    SealHandshake.writeHead(greeting, VERSION);
    byte[] key = keys.publicKey();
    System.arraycopy(key, 0, greeting, GREETING_KEY_AT, key.length);
    greeting[GREETING_END_AT] = '\n';
  }

  @Override
  public byte[] begin() {
    return greeting;
  }

  @Override
  public int wanted(byte first) throws SealException {
    if (!agreed.isEmpty()) {
      return LAST_BYTES;
    }
    if (first != FIRST_BYTE) {
      throw notUnderstood();
    }
    return ANSWER_BYTES;
  }

  @Override
  public Step take(byte[] message) throws SealException {
    return agreed.isEmpty() ? prove(message) : end(message);
  }

  private Step prove(byte[] answer) throws SealException {
    if (!SealHandshake.hasMagic(answer)) {
      throw notUnderstood();
    }
    checkRefusal(answer[REFUSAL_AT]);
    int version = SealHandshake.version(answer);
    if (version != VERSION) {
      throw SealHandshake.otherVersion(version);
    }
    byte[] shared = keys.agree(Arrays.copyOfRange(answer, ANSWER_KEY_AT, ANSWER_BYTES));
    Bytes offered = binding.get();
    byte[] own = Arrays.copyOf(offered.toByteArray(), BINDING_BYTES);
    offersBinding = !offered.isEmpty();
    byte[] proofs = new byte[PROOFS_BYTES + own.length];
    System.arraycopy(own, 0, proofs, PROOFS_BYTES, own.length);
    for (int index = 0; index < secrets.size(); index++) {
      byte[] one = SealHandshake.agreed(greeting, answer, own, shared, secrets.get(index));
      agreed.add(one);
      System.arraycopy(SealKeys.proofOfDialling(one), 0, proofs, index * PROOF_BYTES, PROOF_BYTES);
    }
    return new Step(Bytes.wrap(proofs), null, null);
  }

  private Step end(byte[] last) throws SealException {
    checkRefusal(last[0]);
    int chosen = last[CHOSEN_AT] & 0xff;
    byte[] proof = Arrays.copyOfRange(last, LAST_PROOF_AT, LAST_BYTES);
    if (chosen < agreed.size()) {
      byte[] one = agreed.get(chosen);
      boolean bound =
          offersBinding && MessageDigest.isEqual(proof, SealKeys.proofOfAccepting(one, true));
      if (bound || MessageDigest.isEqual(proof, SealKeys.proofOfAccepting(one, false))) {
        SealKeys session = new SealKeys(one, secrets.get(chosen), /* dialled= */ true, bound);
        return new Step(Bytes.EMPTY, session, null);
      }
    }
    throw new SealException("its proof of this node's shared_secret is wrong");
  }

  private static SealException notUnderstood() {
    return new SealException(
        "it did not answer the shared_secret handshake: it may run an older version");
  }

  private static void checkRefusal(byte refusal) throws SealException {
    if (refusal == NO_SECRET_HERE) {
      throw new SealException(
          "it has no shared_secret, and this node has one: give all nodes the same secret, in"
              + " raled.conf or its shared_secret_file");
    }
    if (refusal == OTHER_SECRET) {
      throw new SealException(
          "its shared_secret is not this node's: give all nodes the same secret, in raled.conf or"
              + " its shared_secret_file");
    }
    if (refusal != WELCOME) {
      throw new SealException(
          "it refused the handshake with the unknown code "
              + refusal
              + ": it may run a newer version");
    }
  }
}
