package org.rale.ralectrl.bench;

/** The operation to measure. All but PUT need existing keys. */
public enum BenchOperation {
  PUT("put"),
  GET("get"),
  LOCAL("local"),
  MIX("mix");

  private final String word;

  BenchOperation(String word) {
    this.word = word;
  }

  /** Returns the name of the operation on the command line. */
  public String word() {
    return word;
  }
}
