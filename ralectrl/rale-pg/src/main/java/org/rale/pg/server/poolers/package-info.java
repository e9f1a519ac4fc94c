/** Pauses and resumes the PgBouncers during planned work. Start with {@code PgBouncers}. */
@NullMarked
package org.rale.pg.server.poolers;

import org.jspecify.annotations.NullMarked;
