/** Limits on clients: connections, memory and requests in flight. */
@NullMarked
package org.rale.raled.limits;

import org.jspecify.annotations.NullMarked;
