/**
 * What the agents' keys say about a cluster. {@link org.rale.agentkeys.diagnosis.Diagnosis} turns a
 * state into problems with stable codes, and {@link org.rale.agentkeys.diagnosis.Causes} groups
 * these for people. The commands of rale-pg, DOCTOR, the status page and the metrics all use them.
 */
@NullMarked
package org.rale.agentkeys.diagnosis;

import org.jspecify.annotations.NullMarked;
