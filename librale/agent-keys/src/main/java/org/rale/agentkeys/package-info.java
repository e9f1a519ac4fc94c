/**
 * The keys below {@code pg/CLUSTER/}, by which the agents coordinate. They are read into a {@link
 * org.rale.agentkeys.ClusterState}, and changed by an {@link org.rale.agentkeys.Update}.
 *
 * <p>Nothing in the store is trusted: a malformed number or address counts as missing.
 *
 * <h2>How codes are stored</h2>
 *
 * <p>The plain keys under {@code pg/CLUSTER/} are stored data, so their formats stay. An agent
 * writes the codes and exact messages as JSON in a second key, in the same transaction and on the
 * same lease. Besides {@code "version":1}, these keys have the following members:
 *
 * <ul>
 *   <li>{@code detail/node/NAME}: {@code state} (the agent's), {@code problem} if there is one, and
 *       up to nine {@code warnings}. It may also have {@code failover_seconds}, {@code progress}
 *       (with {@code task}, {@code done} and {@code total}), and {@code inventory}. That has {@code
 *       postgres}, {@code settings}, {@code physical_slots}, {@code logical_slots}, {@code
 *       slot_positions}, {@code failover_slots}, {@code invalid_slots}, and {@code slot_clients}:
 *       the state and the lag for each of {@code physical_slots}, in the same order
 *   <li>{@code detail/settings/NAME}: the server's {@link
 *       org.rale.agentkeys.EffectiveConfiguration}
 *   <li>{@code detail/switchover-refusal}: those of a problem: {@code code}, {@code severity},
 *       {@code message} (up to 1,200 characters) and {@code hint} (600)
 *   <li>{@code detail/request}: {@code message}, and {@code outcome}: {@code done}, {@code
 *       agent_restart_needed}, {@code invalid_configuration}, {@code refused} or {@code failed}
 * </ul>
 *
 * <p>The shared configuration is JSON too: {@code current}, {@code proposal} and {@code history/N}
 * under {@code pg-config/CLUSTER/}, and each agent's report on it in {@code
 * pg/CLUSTER/detail/config/NAME}. Beside it, {@code shared-names} has the {@link
 * org.rale.agentkeys.SharedNames}, and a running command may hold {@code turn/SUBJECT}, whose value
 * is its version, 1.
 *
 * <p>Readers skip unknown members. They ignore the JSON if the plain key's revision differs, or if
 * it is malformed, longer than 64 kB or of another version. The cause of a promotion is the field
 * {@code code} in {@code history/N}, and the third word of {@code reason}.
 *
 * <p>The keys {@code incidents} and {@code incident/N} hold what is not a promotion, so {@code
 * history/N} keeps its meaning. The number in {@code former-timelines} is added to a timeline to
 * give that N, on which no reader depends. The fourth word of {@code reason} is a time.
 *
 * <p>docs/dev/FORMATS.md has the versions of the keys, and says which release has added what.
 */
@NullMarked
package org.rale.agentkeys;

import org.jspecify.annotations.NullMarked;
