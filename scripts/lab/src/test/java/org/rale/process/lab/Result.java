package org.rale.process.lab;

import tools.jackson.databind.JsonNode;

/** How a command ended. The output includes standard error, and has no surrounding white space. */
public record Result(String command, int exitCode, String output) {
  public boolean succeeded() {
    return exitCode == 0;
  }

  /** Returns the output, and throws if the command failed. */
  public String require() {
    return requireExit(0);
  }

  /** Returns the output, and throws if the command had another exit code. */
  public String requireExit(int expected) {
    if (exitCode != expected) {
      throw new IllegalStateException(command + " exited with " + exitCode + ": " + output);
    }
    return output;
  }

  public JsonNode json() {
    return Store.JSON.readTree(output);
  }

  /** For a command that shows its plan or progress first. */
  public JsonNode lastLineAsJson() {
    String text = require();
    return Store.JSON.readTree(text.substring(text.lastIndexOf('\n') + 1));
  }
}
