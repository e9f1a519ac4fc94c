package org.rale.pg.config;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Inventory;
import org.rale.client.output.Failure;

/**
 * The settings that describe the cluster rather than one machine. Each agent reports them, so that
 * they can be compared, and so that a further server can take them over. Its listen_addresses are
 * among them, because a further server derives its own from those.
 *
 * @param values by name, each in one spelling that rale-pg.conf accepts, except for {@link
 *     #COMMANDS}. An unset pause_tolerance is left out
 * @param warnings what the file has that is ignored
 */
public record ClusterSettings(Map<String, String> values, List<String> warnings) {
  /** The settings whose text is run. Only their presence is reported. */
  public static final List<Setting<String>> COMMANDS =
      List.of(Setting.ON_PROMOTE, Setting.ON_DEMOTE, Setting.CLONE_COMMAND);

  private static final long MEGABYTE = 1 << 20;

  static ClusterSettings of(SettingsFile file) throws Failure {
    Map<String, String> values = new TreeMap<>();
    for (Setting<?> setting :
        List.of(Setting.SYNCHRONOUS_MODE, Setting.FAILOVER, Setting.TTL, Setting.MAXIMUM_LAG)) {
      values.put(setting.name(), file.get(setting).toString().toLowerCase(Locale.ROOT));
    }
    for (Setting<Long> setting :
        List.of(
            Setting.FENCE_MARGIN,
            Setting.HEALTH_TIMEOUT,
            Setting.PAUSE_TOLERANCE,
            Setting.STALL_TIMEOUT,
            Setting.PRIMARY_START_TIMEOUT,
            Setting.SLOT_TIMEOUT)) {
      Long ms = file.optional(setting);
      values.put(setting.name(), ms == null ? "" : spelling(ms));
    }
    // An agent of release 0.9 would report an empty value as a difference from its default.
    values.remove(Setting.PAUSE_TOLERANCE.name(), "");
    long slotBytes = file.get(Setting.SLOT_SIZE);
    values.put(
        Setting.SLOT_SIZE.name(),
        slotBytes == SlotLimits.AUTO
            ? "auto"
            : slotBytes % MEGABYTE == 0 ? slotBytes / MEGABYTE + "MB" : slotBytes + "B");
    values.put(Setting.PGBOUNCER_USER.name(), file.get(Setting.PGBOUNCER_USER));
    values.put(
        Setting.PGBOUNCER_DATABASES.name(), list(file.get(Setting.PGBOUNCER_DATABASES).stream()));
    values.put(Setting.SUPERUSER.name(), file.get(Setting.SUPERUSER));
    for (Setting<Boolean> setting :
        List.of(Setting.SHARED_CONFIGURATION, Setting.STAND_IN, Setting.WAIT_FOR_OTHER_SITE)) {
      values.put(setting.name(), file.get(setting) ? "on" : "off");
    }
    values.put(
        Setting.PGBOUNCERS.name(),
        list(file.get(Setting.PGBOUNCERS).stream().map(Address::display)));
    values.put(
        Setting.DURABILITY_EXCEPTIONS.name(),
        list(file.get(Setting.DURABILITY_EXCEPTIONS).entries().stream()));
    values.put(
        Setting.ACCEPTED_WARNINGS.name(),
        list(file.get(Setting.ACCEPTED_WARNINGS).entries().stream()));
    values.put(
        Inventory.LISTEN_ADDRESSES,
        SettingKinds.listenAddresses(file.get(Setting.LISTEN_ADDRESSES)).replace("\"", ""));
    for (Setting<String> setting : COMMANDS) {
      values.put(setting.name(), file.get(setting).isEmpty() ? "" : Inventory.COMMAND);
    }
    return new ClusterSettings(
        Collections.unmodifiableMap(values), file.get(Setting.ACCEPTED_WARNINGS).warnings());
  }

  /** Returns a time as the agents report it. */
  public static String spelling(long ms) {
    return ms % 1000 == 0 ? ms / 1000 + "s" : ms + "ms";
  }

  private static String list(Stream<String> items) {
    return items.sorted().collect(Collectors.joining(", "));
  }

  /**
   * Returns the values that another server reports and that differ from these. Whoever can write to
   * the store can choose them, so none of them makes the agent run a program: the commands are left
   * out, and so is shared_configuration, by which the store's settings could.
   */
  public Map<String, String> toTakeFrom(Map<String, String> reported) {
    Map<String, String> taken = new TreeMap<>(reported);
    taken
        .keySet()
        .removeIf(
            name -> !values.containsKey(name) && !name.equals(Setting.PAUSE_TOLERANCE.name()));
    taken.entrySet().removeAll(values.entrySet());
    taken.remove(Inventory.LISTEN_ADDRESSES);
    taken.remove(Setting.SHARED_CONFIGURATION.name());
    COMMANDS.forEach(setting -> taken.remove(setting.name()));
    return taken;
  }
}
