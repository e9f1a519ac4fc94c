/**
 * The keys below {@code pg/CLUSTER/}, by which agents of all releases coordinate. They are read
 * into a {@link org.rale.postgres.ClusterState}, and changed by an {@link
 * org.rale.postgres.Update}.
 *
 * <p>{@link org.rale.postgres.Diagnosis} turns a state into problems with stable codes, and {@link
 * org.rale.postgres.Causes} groups these for people.
 *
 * <p>Nothing in the store is trusted: a malformed number or address counts as missing.
 *
 * <h2>How codes are stored</h2>
 *
 * <p>Older releases read the keys under {@code pg/CLUSTER/} too, so their formats stay. An agent
 * writes the codes and exact messages as JSON in a second key, in the same transaction and on the
 * same lease. Besides {@code "version":1}, these keys have the following members:
 *
 * <ul>
 *   <li>{@code detail/node/NAME}: {@code state} (the agent's), {@code problem} if there is one, and
 *       up to nine {@code warnings}. Since release 0.5 it may have {@code failover_seconds}, and
 *       {@code progress} with {@code task}, {@code done} and {@code total}, and {@code inventory}
 *       with {@code postgres}, {@code physical_slots}, {@code logical_slots} and {@code settings}.
 *       Release 0.6 adds {@code slot_positions}, {@code failover_slots} and {@code invalid_slots}
 *       to that. Release 0.8 adds {@code slot_clients}: the state and the lag for each of {@code
 *       physical_slots}, in the same order
 *   <li>{@code detail/switchover-refusal}: those of a problem: {@code code}, {@code severity},
 *       {@code message} (up to 1,200 characters) and {@code hint} (600)
 *   <li>{@code detail/request}: {@code message}, and {@code outcome}: {@code done}, {@code
 *       agent_restart_needed}, {@code invalid_configuration}, {@code refused} or {@code failed}
 * </ul>
 *
 * <p>The shared configuration is JSON of version 1 too: {@code current}, {@code proposal} and
 * {@code history/N} under {@code pg-config/CLUSTER/}, and each agent's report on it in {@code
 * pg/CLUSTER/detail/config/NAME}. Beside it, {@code shared-names} has the {@link
 * org.rale.postgres.SharedNames}, and a running command may hold {@code turn/SUBJECT}, whose value
 * is its version, 1.
 *
 * <p>Readers skip unknown members. They fall back on the plain key if its revision differs, or if
 * the JSON is malformed, longer than 64 kB or of another version. The cause of a promotion is the
 * field {@code code} in {@code history/N}, and the third word of {@code reason}.
 *
 * <h2>New in release 0.4</h2>
 *
 * <p>Earlier agents know neither the keys {@code poolers}, {@code detail/} and {@code pg-config/},
 * nor the codes of causes, nor {@code #} escapes, nor the fields {@code receiver}, {@code risks},
 * {@code disk}, {@code delayed}, {@code crowding}, {@code hba}, {@code zone}, {@code priority} and
 * {@code http}.
 *
 * <h2>New in release 0.5</h2>
 *
 * <p>Earlier agents know neither the key {@code archive-backlog} (version 1) nor the field {@code
 * backlog}. The shared configuration has version 2 if it contains encrypted secrets, which is never
 * written while an earlier agent reports. Its reports have the new members {@code hidden_rules} and
 * {@code format}, and the key {@code setup} can have {@code mode=strict}.
 *
 * <p>The key {@code lease-extension} (version 1) is written only while all agents report the field
 * {@code tolerance}. The field {@code maintenance} is always written, so that {@code rale-pg pause}
 * knows for which agents to wait.
 *
 * <p>The keys {@code incidents} and {@code incident/N} (version 1) hold what is not a promotion, so
 * {@code history/N} keeps its meaning. That has new codes, which earlier releases read as unknown,
 * and {@code reason} has a time as its fourth word.
 *
 * <p>The keys {@code cutover} and {@code detail/order/NAME}, and {@code order} and {@code backup}
 * under {@code pg-config/CLUSTER/}, have version 1. A cutover begins only after every server has
 * answered an order, which earlier agents don't. Release 0.7 adds the fields of {@link
 * org.rale.postgres.RestoreGoal} to {@code cutover}; earlier agents ignore and drop them.
 *
 * <h2>New in release 0.6</h2>
 *
 * <p>The number in {@code former-timelines} is added to a timeline to give the N of {@code
 * history/N}. No reader depends on N.
 *
 * <p>A standby reports its {@link org.rale.postgres.ArchiveRetention} in the field {@code retains}.
 *
 * <h2>New in release 0.9</h2>
 *
 * <p>{@code node/NAME} has the fields {@code release} and {@code barred}, and {@code server/NAME}
 * has {@code sorting}. Earlier agents ignore them.
 */
@NullMarked
package org.rale.postgres;

import org.jspecify.annotations.NullMarked;
