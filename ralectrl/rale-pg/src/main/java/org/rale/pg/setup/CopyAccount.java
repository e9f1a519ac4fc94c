package org.rale.pg.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.host.Disk;

/** The user and the programs for a copy of the database, on a machine that need not be set up. */
public final class CopyAccount {
  /**
   * Another user may control the path, so each step works in a directory that was reached without a
   * link.
   */
  private static final String ENTER = "cd -P \"$1\" && [ \"$(pwd -P)\" = \"$1\" ] && ";

  private final Account account;

  /**
   * @param data the local data directory, whose owner is to run the copy; otherwise postgres does
   */
  public CopyAccount(Optional<Path> data) throws Failure, IOException {
    Optional<Owner> owner = data.isPresent() ? Owner.along(data.get()) : Optional.empty();
    account = Account.named(owner.map(Owner::name).orElse("postgres"));
  }

  /** Returns the directory of each major version that is installed. There is at least one. */
  public NavigableMap<Integer, Path> programs() throws Failure {
    List<Installation> all = Installation.all(account);
    var _ = Installation.choose(all, Installation.NEWEST);
    NavigableMap<Integer, Path> programs = new TreeMap<>();
    all.forEach(each -> programs.putIfAbsent(each.version(), each.bin()));
    return programs;
  }

  /**
   * As root, creates an empty directory, and gives it to the user. Behind another user's link, it
   * does nothing.
   */
  public void provide(Path directory) throws Failure, IOException {
    if (!Account.isRoot()) {
      return;
    }
    Path existing = Disk.existingPart(directory);
    Path reached = Owner.along(Disk.parent(existing)).isEmpty() ? Disk.real(existing) : existing;
    for (int depth = existing.getNameCount(); depth < directory.getNameCount(); depth++) {
      String name = directory.getName(depth).toString();
      Account.SELF.run(
          "sh",
          "-c",
          ENTER + "umask 022 && mkdir \"./$2\" && sync .",
          "sh",
          reached.toString(),
          name);
      reached = reached.resolve(name);
    }
    Account.SELF.run(
        "sh",
        "-c",
        ENTER + "[ -z \"$(ls -A -I lost+found)\" ] && chown \"$2:\" . && sync .",
        "sh",
        reached.toString(),
        account.name());
  }

  /** Gives up root's privileges. If memory runs out, the kernel ends the copy before the server. */
  public void assume(Path directory) throws Failure, IOException {
    try {
      Files.writeString(Path.of("/proc/self/oom_score_adj"), "1000");
    } catch (IOException e) {
      // A container may forbid it, and the copy needs little memory.
    }
    if (Account.isRoot()) {
      int uid = Integer.parseUnsignedInt(account.run("id", "-u").out().strip());
      Root.become(new Owner(uid, account.name(), directory));
    }
  }
}
