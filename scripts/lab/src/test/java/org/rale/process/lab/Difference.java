package org.rale.process.lab;

import static org.rale.process.lab.Logins.AUTHORITIES;
import static org.rale.process.lab.Logins.MAPS;
import static org.rale.process.lab.Logins.OWN;
import static org.rale.process.lab.Logins.PARTNER;
import static org.rale.process.lab.Logins.REVOCATIONS;
import static org.rale.process.lab.Logins.RULES;

import java.util.List;

/** A change that an administrator makes on one server, and forgets on the others. */
enum Difference {
  /** The agent's own sessions override this setting, so they don't show it. */
  ALTER_SYSTEM(
      Trait.OWN_ALTER_SYSTEM,
      "psql -Xc \"alter system set statement_timeout = '2h'\"",
      "psql -Xc 'alter system reset statement_timeout'",
      "statement_timeout"),
  SETTINGS_FILE(
      Trait.OWN_SETTINGS_FILE,
      """
      cd %s
      printf '%%s\\n' 'default_statistics_target = 50' '%s = north' >own.conf
      echo "include 'own.conf'" >>postgresql.conf
      """
          .formatted(Server.DATA, Behavior.CUSTOM_SETTING),
      ": >" + Server.DATA + "/own.conf",
      "default_statistics_target",
      Behavior.CUSTOM_SETTING),
  ACCESS_RULE(
      Trait.OWN_ACCESS_RULE,
      "sed -i '1i host all guest all reject' " + RULES,
      "sed -i '/guest/d' " + RULES,
      Logins.nameOf(RULES)),
  USER_MAP(
      Trait.OWN_USER_MAP,
      "echo 'staff postgres mapped' >>" + MAPS,
      "sed -i '/^staff postgres/d' " + MAPS,
      Logins.nameOf(MAPS)),
  AUTHORITY(
      Trait.OWN_AUTHORITY,
      "cat %s/ca.crt >>%s".formatted(PARTNER, AUTHORITIES),
      "cat %s/ca.crt >%s".formatted(OWN, AUTHORITIES),
      Logins.nameOf(AUTHORITIES)),
  REVOCATION_LIST(
      Trait.OWN_REVOCATION_LIST,
      "cat %s/leaver.crl %s/empty.crl >%s".formatted(OWN, PARTNER, REVOCATIONS),
      "cat %s/empty.crl %s/empty.crl >%s".formatted(OWN, PARTNER, REVOCATIONS),
      Logins.nameOf(REVOCATIONS)),
  AGENT_SETTING(
      Trait.OWN_AGENT_SETTING,
      "echo 'primary_start_timeout = 45s' >>" + Server.AGENT_CONF,
      "sed -i '/^primary_start_timeout/d' " + Server.AGENT_CONF,
      "primary_start_timeout");

  final Trait trait;

  /** The scripts that make the change and undo it. Each needs a reload. */
  final String begin;

  final String end;

  /** What it changes in the server's {@link Behavior}. */
  final List<String> names;

  Difference(Trait trait, String begin, String end, String... names) {
    this.trait = trait;
    this.begin = begin;
    this.end = end;
    this.names = List.of(names);
  }
}
