package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Delegates to another storage, with hooks through which a test injects faults. */
public abstract class InterceptedStorage implements Storage {
  private final Storage real;

  protected InterceptedStorage(Storage real) {
    this.real = real;
  }

  /** Precedes each call that changes the disk, including syncs. */
  protected void beforeChange() throws IOException {}

  /** Precedes the sync of a file or of the directory. */
  protected void beforeSync() {}

  protected void afterSync(String file) {}

  @Override
  public boolean exists(String name) throws IOException {
    return real.exists(name);
  }

  @Override
  public StorageFile open(String name, boolean create) throws IOException {
    if (create) {
      beforeChange();
    }
    return new InterceptedFile(name, real.open(name, create));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    beforeChange();
    real.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    beforeChange();
    real.delete(name);
  }

  @Override
  public void syncDirectory() throws IOException {
    beforeChange();
    beforeSync();
    real.syncDirectory();
  }

  @Override
  public String describe(String name) {
    return real.describe(name);
  }

  @Override
  public void close() throws IOException {
    real.close();
  }

  private final class InterceptedFile implements StorageFile {
    private final String name;
    private final StorageFile file;

    InterceptedFile(String name, StorageFile file) {
      this.name = name;
      this.file = file;
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public int read(long position, ByteBuffer target) throws IOException {
      return file.read(position, target);
    }

    @Override
    public void write(long position, ByteBuffer source) throws IOException {
      beforeChange();
      file.write(position, source);
    }

    @Override
    public void truncate(long size) throws IOException {
      beforeChange();
      file.truncate(size);
    }

    @Override
    public void sync() throws IOException {
      beforeChange();
      beforeSync();
      file.sync();
      afterSync(name);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
