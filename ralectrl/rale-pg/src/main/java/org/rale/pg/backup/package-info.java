/**
 * What an agent does for {@code rale-pg backup} and {@code restore} while its database runs.
 * pgBackRest does the work, and nothing here changes the data directory. Start with {@code
 * BackupTimer} and {@code Restore}.
 */
@NullMarked
package org.rale.pg.backup;

import org.jspecify.annotations.NullMarked;
