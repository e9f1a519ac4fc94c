package org.rale.raled.etcd.grpc;

import io.grpc.StatusRuntimeException;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** grpc uses the logs of the JDK, which would go past those of the daemon to standard error. */
final class GrpcLog {
  /** Kept here, since the JDK forgets the settings of a logger without references. */
  private static final Logger GRPC = Logger.getLogger("io.grpc");

  private static final Logger MESSAGES = Logger.getLogger("io.grpc.netty.NettyServerStream");

  private GrpcLog() {}

  /**
   * Passes grpc's warnings to the log of the daemon. At level info it reports each client that
   * sends something other than gRPC.
   */
  static void join() {
    GRPC.setLevel(Level.WARNING);
    // grpc logs a stack trace for each refused message, although the client gets the error anyway.
    MESSAGES.setLevel(Level.SEVERE);
    GRPC.setUseParentHandlers(false);
    if (GRPC.getHandlers().length == 0) {
      GRPC.addHandler(new Sparing());
    }
  }

  /** Any client can make grpc warn, with each call. All but one a minute go to level debug. */
  private static final class Sparing extends SLF4JBridgeHandler {
    private long nextNanos = System.nanoTime();

    @Override
    public synchronized void publish(LogRecord warning) {
      long now = System.nanoTime();
      if (now - nextNanos < 0) {
        warning.setLevel(Level.FINE);
      } else {
        nextNanos = now + TimeUnit.MINUTES.toNanos(1);
      }
      if (isFromClient(warning.getThrown())) {
        warning.setMessage(warning.getMessage() + ": " + warning.getThrown());
        warning.setThrown(null);
      }
      super.publish(warning);
    }

    /** Whether a client has hung up or broken the protocol. Only a bug needs a stack trace. */
    private static boolean isFromClient(@Nullable Throwable thrown) {
      if (thrown != null && thrown.getCause() != null) {
        return isFromClient(thrown.getCause());
      }
      return thrown instanceof IOException
          || thrown instanceof Http2Exception
          || thrown instanceof StatusRuntimeException;
    }
  }
}
