/**
 * Fault tests on real daemons: scripts/chaos, scripts/torture, and the load of the package trial.
 */
package org.rale.process.chaos;
