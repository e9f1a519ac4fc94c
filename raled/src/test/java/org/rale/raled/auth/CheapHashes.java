package org.rale.raled.auth;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.SecretKeyFactorySpi;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs PBKDF2 with a thousandth of the requested rounds, for test classes that log in many times
 * but don't test the hash. A full hash takes a fifth of a second.
 */
public final class CheapHashes implements BeforeAllCallback, AfterAllCallback {
  private static final String NAME = "CheapHashes";
  private static final String ALGORITHM = "PBKDF2WithHmacSHA256";

  /** Runs in every hash, on its thread, until the test class ends. */
  static volatile Runnable duringHash = () -> {};

  @Override
  public void beforeAll(ExtensionContext context) throws NoSuchAlgorithmException {
    Security.insertProviderAt(new CheapProvider(SecretKeyFactory.getInstance(ALGORITHM)), 1);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Security.removeProvider(NAME);
    duringHash = () -> {};
  }

  private static final class CheapProvider extends Provider {
    CheapProvider(SecretKeyFactory real) {
      super(NAME, "1", "PBKDF2 with fewer rounds");
      putService(
          new Service(this, "SecretKeyFactory", ALGORITHM, Factory.class.getName(), null, null) {
            @Override
            public Object newInstance(Object parameter) {
              return new Factory(real);
            }
          });
    }
  }

  private static final class Factory extends SecretKeyFactorySpi {
    private final SecretKeyFactory real;

    Factory(SecretKeyFactory real) {
      this.real = real;
    }

    @Override
    protected SecretKey engineGenerateSecret(KeySpec spec) throws InvalidKeySpecException {
      duringHash.run();
      PBEKeySpec asked = (PBEKeySpec) spec;
      int rounds = 1 + asked.getIterationCount() / 1_000;
      return real.generateSecret(
          new PBEKeySpec(asked.getPassword(), asked.getSalt(), rounds, asked.getKeyLength()));
    }

    @Override
    protected KeySpec engineGetKeySpec(SecretKey key, Class<?> type)
        throws InvalidKeySpecException {
      return real.getKeySpec(key, type);
    }

    @Override
    protected SecretKey engineTranslateKey(SecretKey key) throws InvalidKeyException {
      return real.translateKey(key);
    }
  }
}
