/**
 * The checks of {@code ralectrl DOCTOR}.
 *
 * <p>{@link org.rale.ralectrl.doctor.Doctor} asks every member for STATUS and LIST, and gives the
 * answers to the checks, which do no I/O. Only the check of PostgreSQL reads keys. Nothing is
 * written.
 */
@NullMarked
package org.rale.ralectrl.doctor;

import org.jspecify.annotations.NullMarked;
