package org.rale.raled.seal;

import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rale.bytes.Bytes;

/** The side that was dialled. */
final class Accepting implements Handshake {
  private final Secrets secrets;

  /** What all keys are made of, for each secret. Empty before the other side has greeted. */
  private final List<byte[]> agreed = new ArrayList<>();

  Accepting(Secrets secrets) {
    this.secrets = secrets;
  }

  @Override
  public byte[] begin() {
    return new byte[0];
  }

  @Override
  public int wanted(byte first) {
    return agreed.isEmpty() ? GREETING_BYTES : PROOFS_BYTES;
  }

  @Override
  public Step take(byte[] message) throws SealException {
    return agreed.isEmpty() ? answer(message) : end(message);
  }

  private Step answer(byte[] greeting) throws SealException {
    if (!Handshake.hasMagic(greeting) || greeting[VERSION_AT] == 0) {
      throw new SealException("it began otherwise than a node does");
    }
    byte[] answer = new byte[ANSWER_BYTES];
    Handshake.writeHead(answer);
    if (secrets.isEmpty()) {
      answer[REFUSAL_AT] = NO_SECRET_HERE;
      SealException refusal =
          new SealException(
              "it has a shared_secret, and this node has none: set the same in raled.conf of all"
                  + " nodes");
      return new Step(Bytes.wrap(answer), null, refusal);
    }
    KeyAgreement25519 keys = new KeyAgreement25519();
    byte[] shared = keys.agree(Arrays.copyOfRange(greeting, GREETING_KEY_AT, GREETING_END_AT));
    byte[] key = keys.publicKey();
    System.arraycopy(key, 0, answer, ANSWER_KEY_AT, key.length);
    for (int index = 0; index < secrets.size(); index++) {
      agreed.add(Handshake.agreed(greeting, answer, shared, secrets.get(index)));
    }
    return new Step(Bytes.wrap(answer), null, null);
  }

  /** Looks for the first secret of the other side that this one has, too. */
  private Step end(byte[] proofs) {
    byte[] last = new byte[LAST_BYTES];
    for (int chosen = 0; chosen < Secrets.MAX; chosen++) {
      int at = chosen * PROOF_BYTES;
      byte[] proof = Arrays.copyOfRange(proofs, at, at + PROOF_BYTES);
      for (int index = 0; index < agreed.size(); index++) {
        if (MessageDigest.isEqual(proof, SealKeys.proof(agreed.get(index), true))) {
          last[CHOSEN_AT] = (byte) chosen;
          byte[] own = SealKeys.proof(agreed.get(index), false);
          System.arraycopy(own, 0, last, LAST_PROOF_AT, PROOF_BYTES);
          return new Step(
              Bytes.wrap(last), new SealKeys(agreed.get(index), secrets.get(index), false), null);
        }
      }
    }
    last[0] = OTHER_SECRET;
    SealException refusal =
        new SealException(
            "its shared_secret is not this node's: set the same in raled.conf of all nodes");
    return new Step(Bytes.wrap(last), null, refusal);
  }
}
