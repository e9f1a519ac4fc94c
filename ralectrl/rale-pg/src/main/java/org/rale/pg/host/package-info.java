/** The files, processes and programs of the local PostgreSQL installation. */
@NullMarked
package org.rale.pg.host;

import org.jspecify.annotations.NullMarked;
