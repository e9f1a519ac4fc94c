/**
 * The values that pass between the rules and the rest of the agent. An agent is told an {@link
 * org.rale.pg.rules.model.AgentInput}, such as a {@link org.rale.pg.rules.model.Report} on its
 * {@link org.rale.pg.rules.model.Server}, and asks for an {@link org.rale.pg.rules.model.Action},
 * such as a {@link org.rale.pg.rules.model.Command} or a {@link org.rale.pg.rules.model.Job}. Its
 * settings are the {@link org.rale.pg.rules.model.Policy}.
 */
@NullMarked
package org.rale.pg.rules.model;

import org.jspecify.annotations.NullMarked;
