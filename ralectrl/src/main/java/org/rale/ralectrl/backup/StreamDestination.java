package org.rale.ralectrl.backup;

import java.io.IOException;
import java.security.SecureRandom;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.clusterdb.BackupStream;
import org.rale.request.Response.BackupBegun;

/** Standard output. A backup that breaks off lacks its end, so nothing takes it for a whole one. */
public final class StreamDestination implements Destination {
  private final Output output;
  private long written;

  public StreamDestination(Output output) {
    this.output = output;
  }

  @Override
  public long write(Download download) throws Failure, IOException {
    BackupBegun backup = download.backup();
    BackupStream stream =
        new BackupStream(
            backup.clusterId(), download.meta(), backup.term(), new SecureRandom().nextLong());
    download.fetch(part -> {
      Bytes bytes = stream.next(part.data(), part.last());
      output.value(bytes, /* newline= */ false);
      written += bytes.length();
    });
    return written;
  }

  @Override
  public boolean isStandardOutput() {
    return true;
  }

  @Override
  public boolean canStartOver() {
    return written == 0;
  }
}
