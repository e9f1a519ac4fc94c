/**
 * What Linux tells about a process, how it handles signals, and what its children inherit. This
 * package is not part of the library's API.
 */
@NullMarked
package org.rale.proc;

import org.jspecify.annotations.NullMarked;
