/** The link to the other site: its login, its questions, and the files that answer them. */
@NullMarked
package org.rale.pg.site;

import org.jspecify.annotations.NullMarked;
