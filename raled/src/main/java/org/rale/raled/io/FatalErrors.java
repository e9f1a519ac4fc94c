package org.rale.raled.io;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes errors that must end the process (S-18) to the thread's uncaught exception handler.
 * Without this, Netty would log the exceptions of its tasks and handlers, and continue.
 */
public final class FatalErrors {
  private static final Logger log = LoggerFactory.getLogger(FatalErrors.class);

  private FatalErrors() {}

  /**
   * Wraps a task so that any exception in it ends the process. Such a task handles all failures
   * that come from outside, so an exception is a bug.
   */
  public static Runnable guarded(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException | Error e) {
        report(e);
      }
    };
  }

  /** Reports the cause if it is an {@link Error}. An exception concerns only its connection. */
  public static void reportIfError(Throwable cause) {
    if (cause instanceof Error) {
      report(cause);
    }
  }

  /**
   * Closes the connection whose handler has caught an exception. An {@link IOException} is not
   * logged, since it only means that the client is gone.
   */
  public static void endConnection(ChannelHandlerContext ctx, Throwable cause) {
    reportIfError(cause);
    // Netty wraps the errors of TLS.
    Throwable origin = cause instanceof DecoderException ? cause.getCause() : cause;
    if (!(origin instanceof IOException)) {
      log.error("{}: closing the connection after an unexpected failure", ctx.channel(), cause);
    }
    ctx.close();
  }

  /** Reports a bug or an error that must end the process. */
  public static void report(Throwable cause) {
    Thread thread = Thread.currentThread();
    thread.getUncaughtExceptionHandler().uncaughtException(thread, cause);
  }
}
