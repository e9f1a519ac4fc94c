/**
 * Runs a command while it holds a lock, or for each value of a key, and keeps leases alive. Start
 * with {@link org.rale.ralectrl.lock.LockedRun}.
 *
 * <ul>
 *   <li>{@link org.rale.ralectrl.lock.Acquisition} gets the lock: a lease, and a key attached to it
 *   <li>{@link org.rale.ralectrl.lock.Supervisor} renews the lease while the command runs, and ends
 *       the command if that fails
 *   <li>{@link org.rale.ralectrl.lock.LeaseSchedule} calculates when to renew the lease, and when
 *       it is too late for that
 *   <li>{@link org.rale.ralectrl.lock.ProcessSession} is the command with all processes that it
 *       starts
 *   <li>{@link org.rale.ralectrl.lock.CommandStarter} gives the command what this program was
 *       given, if need be through {@link org.rale.ralectrl.lock.PosixSpawn}
 *   <li>{@link org.rale.ralectrl.lock.Guardian} sends them signals, and kills them if this program
 *       is killed
 *   <li>{@link org.rale.ralectrl.lock.WatchedRun} runs a command in the same way for each of the
 *       {@link org.rale.ralectrl.lock.KeyValues}
 *   <li>{@link org.rale.ralectrl.lock.LeaseKeeper} renews a lease that guards no command. Both wait
 *       for the end of an {@link org.rale.ralectrl.lock.Outage}
 * </ul>
 *
 * <p>The main thread makes all decisions. Another thread sends the KEEPALIVEs, so that a silent
 * server never keeps the main thread from killing the command in time. That thread and those that
 * handle signals report to the main thread through one queue of {@link
 * org.rale.ralectrl.lock.LockEvent}s.
 *
 * <p>LOCK signals process groups through a shell, because Java can signal only single processes. It
 * releases the lock only after seeing the command end.
 */
@NullMarked
package org.rale.ralectrl.lock;

import org.jspecify.annotations.NullMarked;
