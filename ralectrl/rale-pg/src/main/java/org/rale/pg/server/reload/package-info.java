/** Carries out {@code rale-pg reload}, and checks its effect. Start with {@code Reload}. */
@NullMarked
package org.rale.pg.server.reload;

import org.jspecify.annotations.NullMarked;
