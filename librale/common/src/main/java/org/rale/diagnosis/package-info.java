/**
 * The diagnosis of the store, which {@code ralectrl DOCTOR} and the status page present. Each
 * collects the members' STATUS and LIST in a {@link org.rale.diagnosis.Cluster}, and {@link
 * org.rale.diagnosis.StoreDiagnosis} judges them without any I/O.
 */
@NullMarked
package org.rale.diagnosis;

import org.jspecify.annotations.NullMarked;
