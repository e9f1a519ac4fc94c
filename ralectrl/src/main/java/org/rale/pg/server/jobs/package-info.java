/** Carries out a {@link org.rale.pg.rules.Job}: initdb, checkpoints, inspection, rewind, clone. */
@NullMarked
package org.rale.pg.server.jobs;

import org.jspecify.annotations.NullMarked;
