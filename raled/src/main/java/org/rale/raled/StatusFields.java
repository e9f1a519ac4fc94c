package org.rale.raled;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.File;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.Build;
import org.rale.Rale;
import org.rale.raled.auth.Access;
import org.rale.raled.authority.Renewal;
import org.rale.raled.authority.Rotations;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.limits.ConnectionGate;
import org.rale.raled.listen.Network;
import org.rale.raled.process.ServiceManager;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TlsCredentials;
import org.rale.request.PathInfo;
import org.rale.request.Response;
import org.rale.request.Response.Field;

/**
 * Adds the fields to STATUS that the library does not know. It runs on the node's loop, and never
 * blocks.
 */
final class StatusFields implements AutoCloseable {
  private static final int MEASURE_DISK_S = 5;

  /** The space that cluster.db and its rewrite reserve ahead of their content. */
  private static final long RESERVED_BYTES = 128L << 20;

  /** Has only settings that a reload does not change. */
  private final NodeConfig config;

  private final Build build = Build.CURRENT;
  private final boolean systemd = ServiceManager.runsThisProcess();
  private final SecurityContext security;
  private final Access access;
  private final Renewal renewal;
  private final Rotations rotations;
  private final LeaderAge leaderAge;

  /** Has its own thread, since a file system may hang. */
  private final ScheduledExecutorService disk =
      Executors.newSingleThreadScheduledExecutor(
          new DefaultThreadFactory("rale-disk-space", /* daemon= */ true));

  private volatile long diskFreeBytes = -1;

  StatusFields(
      NodeConfig config,
      SecurityContext security,
      Access access,
      Renewal renewal,
      Rotations rotations,
      LeaderAge leaderAge) {
    this.config = config;
    this.security = security;
    this.access = access;
    this.renewal = renewal;
    this.rotations = rotations;
    this.leaderAge = leaderAge;
  }

  /** Begins to measure the free space. Called once the data directory exists. */
  void start() {
    File data = config.dataDirectory().toFile();
    // A file system that can't be asked reports 0 for both.
    Runnable measure = () -> diskFreeBytes = data.getTotalSpace() > 0 ? data.getUsableSpace() : -1;
    disk.scheduleWithFixedDelay(measure, 0, MEASURE_DISK_S, TimeUnit.SECONDS);
  }

  /**
   * @param node null while it reads its file
   */
  Response addTo(Response status, Network net, @Nullable Rale node) {
    if (!(status instanceof Response.StatusReport report)) {
      return status;
    }
    List<Field> fields = new ArrayList<>(report.fields());
    if (fields.stream().noneMatch(field -> field.name().equals("cluster_warning"))) {
      net.transport()
          .clusterWarning()
          .ifPresent(text -> fields.add(Field.of("cluster_warning", text)));
    }
    net.transport().copyWarning().ifPresent(text -> fields.add(Field.of("copy_warning", text)));
    fields.add(Field.of("version", build.version()));
    fields.add(Field.of("java_version", Runtime.version().toString()));
    fields.add(Field.of("commit", build.commit()));
    if (node != null) {
      addStorage(fields, node);
      fields.addAll(net.transport().linkFields());
    }
    ConnectionGate.Usage port = net.fullestPort();
    fields.add(Field.of("connections", port.served()));
    fields.add(Field.of("connections_limit", port.limit()));
    addSettings(fields);
    fields.add(Field.of("node_ip", config.nodeIp()));
    fields.add(Field.of("rale_port", config.ralePort()));
    fields.add(Field.of("dstore_port", config.dstorePort()));
    config.zone().ifPresent(zone -> fields.add(Field.of("node_zone", zone)));
    if (!config.overriddenIdentity().isEmpty()) {
      fields.add(Field.of("from_environment", String.join("+", config.overriddenIdentity())));
    }
    fields.addAll(rotations.fields());
    if (security.settings().tls().filter(TlsCredentials::isLimitedByAuthority).isPresent()) {
      fields.add(Field.of("authority_expires_first", "true"));
    }
    fields.add(flag("systemd", systemd));
    fields.add(Field.of("clock_ms", System.currentTimeMillis()));
    // Scripts may rely on how the line ends, so new fields go above.
    fields.add(Field.of("leader_known_ms", leaderAge.ms()));
    fields.add(Field.of("pid", ProcessHandle.current().pid()));
    addSecurity(fields, net);
    if (config.httpPort() != 0) {
      fields.add(Field.of("http_port", config.httpPort()));
      config.ownHttpIp().ifPresent(ip -> fields.add(Field.of("http_ip", ip)));
    }
    return new Response.StatusReport(fields);
  }

  private void addSecurity(List<Field> fields, Network net) {
    SecuritySettings settings = security.settings();
    Optional<TlsCredentials> tls = settings.tls();
    if (tls.isPresent()) {
      fields.add(Field.of("clients_plain", net.plainClients().count()));
      addUnlessEmpty(fields, "hosts_plain", net.plainClients().hosts());
    }
    if (!settings.isOpen()) {
      fields.add(Field.of("links_unprotected", net.transport().unprotectedLinks()));
    }
    if (tls.isPresent()) {
      fields.add(Field.of("certificate_expires", tls.get().expires().toString()));
      if (tls.get().expiry(Instant.now()).isPresent()) {
        fields.add(Field.of("certificate_warning", "renew_it"));
      }
      fields.addAll(renewal.fields());
    }
  }

  private void addSettings(List<Field> fields) {
    SecuritySettings settings = security.settings();
    fields.add(flag("enable_tls", settings.tls().isPresent()));
    fields.add(flag("has_secret", !settings.secrets().isEmpty()));
    fields.add(flag("require_auth", settings.requireAuth()));
    fields.add(flag("allow_plain", settings.allowPlain()));
    if (!settings.requireAuth()) {
      addUnlessEmpty(
          fields, "hosts_without_login", access.counters().hostsWithoutLogin().describe());
      addUnlessEmpty(fields, "hosts_refused", security.hosts().describeRefused());
    }
  }

  private void addStorage(List<Field> fields, Rale node) {
    fields.add(Field.of("max_size_bytes", config.maxSizeBytes()));
    long free = diskFreeBytes;
    if (free >= 0) {
      fields.add(Field.of("disk_free_bytes", free));
      fields.add(Field.of("disk_reserve_bytes", config.rewrite().maxBytes() + RESERVED_BYTES));
    }
    long[] syncs = node.latestSyncMicros();
    if (syncs.length > 0) {
      Arrays.sort(syncs);
      fields.add(new Field("sync_ms", PathInfo.thousandths(syncs[syncs.length / 2]), true));
      fields.add(new Field("sync_max_ms", PathInfo.thousandths(syncs[syncs.length - 1]), true));
    }
  }

  private static Field flag(String name, boolean on) {
    return Field.of(name, Boolean.toString(on));
  }

  private static void addUnlessEmpty(List<Field> fields, String name, String value) {
    if (!value.isEmpty()) {
      fields.add(Field.of(name, value));
    }
  }

  @Override
  public void close() {
    disk.shutdownNow();
  }
}
