/**
 * What an agent does for {@code rale-pg backup} and {@code restore} while its database runs.
 * pgBackRest does the work, and nothing here changes the data directory. Start with {@code
 * BackupTimer} and {@code Restore}.
 *
 * <h2>Who does the work</h2>
 *
 * <p>The commands that change the cluster leave the work to the agents. They write an {@code Order}
 * below {@code pg-config/}, where only administrators can, and each agent carries it out in the
 * background ({@code OrderRun}), in {@code DATA.staging}, while its database runs. When all have
 * succeeded, the command writes the key {@code cutover}. From there the rules take over ({@code
 * CuttingOver}), so the time without a database depends on no terminal, and the simulator covers
 * it.
 *
 * <p>The decisions are in {@code RestorePlan}, {@code BackupSchedule}, {@code DiskRoom}, {@code
 * CutoverPlan} and {@code RepeatedCutover}, whose tests need no PostgreSQL. {@code Overwrite}
 * implements {@code --in-place}.
 *
 * <p>The commands that only read the backups need no agent, and run pgBackRest themselves: {@code
 * backup list} ({@code BackupList}), and {@code restore} and {@code backup verify} with {@code
 * --into} ({@code SideCopy}).
 *
 * <h2>Damage in the repository</h2>
 *
 * <p>{@code BackupAudit} examines the files of full backups, and stores what it finds as {@code
 * BackupNotes}. {@code Soundness} interprets those for {@code Expiry}, which decides what is
 * deleted, and for {@code BackupLoss}, which decides what is reported.
 *
 * <h2>A restore</h2>
 *
 * <p>In this example, pg1 is the primary, and pg2 is its synchronous standby.
 *
 * <ol>
 *   <li>{@code rale-pg restore} has the backup prepared, and writes the key {@code cutover}.
 *   <li>Every agent takes the role {@code CuttingOver}, in which no server takes the lock.
 *   <li>pg1 stops PostgreSQL, gives up the lock with {@code LockUpdates.beginConversion}, and
 *       completes the new database.
 *   <li>{@code LockUpdates.commitCutover} makes that database the cluster's in one write. A failure
 *       before this write cancels the restore (P-14).
 *   <li>pg1 installs or discards the new database, as the store says. An agent that has crashed
 *       meanwhile reads the same answer.
 *   <li>pg1 becomes a {@code Candidate}, and takes the lock. pg2 is cloned, and keeps its previous
 *       data unless the restore is in place.
 * </ol>
 *
 * <p>The role {@code Restoring} has another purpose: it chooses a primary after the <em>store</em>
 * was restored (P-11).
 */
@NullMarked
package org.rale.pg.backup;

import org.jspecify.annotations.NullMarked;
