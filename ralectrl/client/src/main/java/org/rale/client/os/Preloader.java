package org.rale.client.os;

import java.io.IOException;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.List;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Initializes the classes that nearly every command needs, on other threads, while the command line
 * is parsed. Initializing them takes a third of a command's time.
 */
// No lambdas: linking the first one takes milliseconds.
public enum Preloader implements Runnable {
  SOCKETS {
    @Override
    void load() throws IOException {
      Selector.open().close();
      SocketChannel.open().close();
    }
  },
  /** Java's Unix sockets initialize this generator, which is the slowest step. */
  UNIX_SOCKETS {
    @Override
    void load() throws NoSuchAlgorithmException {
      SecureRandom.getInstance("NativePRNGNonBlocking");
    }
  },
  JSON {
    @Override
    void load() {
      try (JsonParser parser =
          new JsonFactory()
              .createParser(
                  ObjectReadContext.empty(), "{\"a\":1}".getBytes(StandardCharsets.UTF_8))) {
        parser.nextToken();
        parser.skipChildren();
      }
    }
  };

  /** Returns at once. */
  public static void begin(String[] arguments) {
    if (!List.of(arguments).contains("--server") && System.getenv("RALE_SERVER") == null) {
      UNIX_SOCKETS.start();
    }
    SOCKETS.start();
    JSON.start();
  }

  /** Returns at once. */
  public void start() {
    // A thread builder would load more classes before every command.
    Thread thread = new Thread(this, "preloading");
    thread.setDaemon(true);
    thread.start();
  }

  abstract void load() throws IOException, NoSuchAlgorithmException;

  @Override
  public void run() {
    try {
      load();
    } catch (IOException | NoSuchAlgorithmException _) {
      // A command that needs these classes gets the same failure and reports it.
    }
  }
}
