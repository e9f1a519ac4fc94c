package org.rale.raled.security.seal;

import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rale.bytes.Bytes;

/** The accepting side of the handshake. */
final class AcceptorHandshake implements SealHandshake {
  private final Secrets secrets;
  private final Bytes binding;
  private final byte[] answer = new byte[ANSWER_BYTES];

  /** Empty before the other side has greeted. */
  private byte[] greeting = {};

  /** The result of the key agreement. */
  private byte[] shared = {};

  /**
   * @param binding see {@link SealedHandler#accepting}
   */
  AcceptorHandshake(Secrets secrets, Bytes binding) {
    this.secrets = secrets;
    this.binding = binding;
  }

  @Override
  public byte[] begin() {
    return new byte[0];
  }

  @Override
  public int wanted(byte first) {
    return greeting.length == 0 ? GREETING_BYTES : PROOFS_BYTES + BINDING_BYTES;
  }

  @Override
  public Step take(byte[] message) throws SealException {
    return greeting.length == 0 ? answer(message) : end(message);
  }

  private Step answer(byte[] message) throws SealException {
    greeting = message;
    if (!SealHandshake.hasMagic(greeting)) {
      throw new SealException("it did not send a RALE handshake");
    }
    if (SealHandshake.version(greeting) < VERSION) {
      throw SealHandshake.otherVersion(SealHandshake.version(greeting));
    }
    SealHandshake.writeHead(answer, VERSION);
    if (secrets.isEmpty()) {
      answer[REFUSAL_AT] = NO_SECRET_HERE;
      SealException refusal =
          new SealException(
              "it has a shared_secret, and this node has none: give all nodes the same secret, in"
                  + " raled.conf or its shared_secret_file");
      return new Step(Bytes.wrap(answer), null, refusal);
    }
    KeyAgreement25519 keys = new KeyAgreement25519();
    shared = keys.agree(Arrays.copyOfRange(greeting, GREETING_KEY_AT, GREETING_END_AT));
    byte[] key = keys.publicKey();
    System.arraycopy(key, 0, answer, ANSWER_KEY_AT, key.length);
    return new Step(Bytes.wrap(answer), null, null);
  }

  /** Looks for the other side's first secret that this node has too. */
  private Step end(byte[] proofs) {
    byte[] others = Arrays.copyOfRange(proofs, PROOFS_BYTES, proofs.length);
    boolean bound = !binding.isEmpty() && binding.equals(Bytes.wrap(others));
    List<byte[]> agreed = new ArrayList<>();
    for (int index = 0; index < secrets.size(); index++) {
      agreed.add(SealHandshake.agreed(greeting, answer, others, shared, secrets.get(index)));
    }
    byte[] last = new byte[LAST_BYTES];
    for (int chosen = 0; chosen < Secrets.MAX; chosen++) {
      int at = chosen * PROOF_BYTES;
      byte[] proof = Arrays.copyOfRange(proofs, at, at + PROOF_BYTES);
      for (int index = 0; index < agreed.size(); index++) {
        if (MessageDigest.isEqual(proof, SealKeys.proofOfDialling(agreed.get(index)))) {
          last[CHOSEN_AT] = (byte) chosen;
          byte[] own = SealKeys.proofOfAccepting(agreed.get(index), bound);
          System.arraycopy(own, 0, last, LAST_PROOF_AT, PROOF_BYTES);
          SealKeys session =
              new SealKeys(agreed.get(index), secrets.get(index), /* dialled= */ false, bound);
          return new Step(Bytes.wrap(last), session, null);
        }
      }
    }
    last[0] = OTHER_SECRET;
    SealException refusal =
        new SealException(
            "its shared_secret is not this node's: give all nodes the same secret, in raled.conf or"
                + " its shared_secret_file");
    return new Step(Bytes.wrap(last), null, refusal);
  }
}
