package org.rale.raled.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import java.io.IOException;

/**
 * A rolling log file that keeps working after a failed rotation.
 *
 * <p>Logback closes the old file before it opens the next one. If that fails, it would write
 * nothing until the next rotation.
 */
final class LogFile extends RollingFileAppender<ILoggingEvent> {
  @Override
  public void rollover() {
    try {
      super.rollover();
    } catch (OutOfMemoryError e) {
      // Thrown as "unable to create native thread". A later rotation removes the old files.
      addWarn("log rotation was interrupted", e);
    }
  }

  /** Opens the file again if necessary. If that fails, the line is lost, as on a full disk. */
  @Override
  protected void writeOut(ILoggingEvent event) throws IOException {
    if (getOutputStream() == null) {
      try {
        openFile(getFile());
      } catch (IOException _) {
        return;
      }
    }
    super.writeOut(event);
  }
}
