package org.rale.pg.sim;

import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCommand;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.request.Request;
import org.rale.request.Response;

/** One {@link Action.Exchange} on its way through the network. */
final class Exchange {
  private final AgentProcess agent;
  private final Machine machine;
  private final World world;
  private final Store store;
  private final boolean renew;
  private long lease;
  private long ttlMs;
  private boolean written;
  private String writeError = "";

  Exchange(AgentProcess agent, Action.Exchange action) {
    this.agent = agent;
    machine = agent.machine;
    world = machine.world;
    store = world.store;
    lease = action.lease();
    renew = action.renew();
    Update update = action.update();
    agent.after(latency(), update == null ? this::renew : () -> write(update));
  }

  private long latency() {
    return store.pauseLeftMs()
        + (machine.has(Trouble.STORE_SLOW) ? world.dice.between(50, 1500) : world.dice.latency(4));
  }

  private boolean isLost() {
    return store.isDown()
        || machine.has(Trouble.STORE_CUT)
        || (machine.has(Trouble.STORE_FLAKY) && world.dice.chance(0.3));
  }

  private long timeout() {
    return world.dice.chance(0.3) ? world.dice.between(1, 50) : world.dice.between(1000, 3000);
  }

  private void write(Update update) {
    long delay = latency();
    try {
      StoreCommand.Txn txn = Contracts.checked(store.client.prepare(update));
      boolean held = world.faults.holds(machine, update, () -> applyLate(txn));
      if (!held && machine.has(Trouble.STORE_READ_ONLY)) {
        writeError = "raled refuses writes";
        delay += 20;
      } else if (held || isLost()) {
        writeError = "raled did not answer";
        delay = timeout();
        store.lateWritesUntil = world.now() + world.plan.ttlMs();
        if (!held && !store.isDown() && world.dice.chance(0.7)) {
          world.after(0, world.dice.chance(0.3) ? 0 : world.plan.ttlMs(), () -> applyLate(txn));
        }
      } else {
        written = ((Response.Txn) store.ask(new Request.Change(txn))).succeeded();
      }
    } catch (Failure e) {
      writeError = e.text();
    }
    agent.after(delay, this::renew);
  }

  private void applyLate(StoreCommand.Txn txn) {
    if (!store.isDown() && store.apply(txn) instanceof Outcome.Txn outcome) {
      world.trace(machine, "a late write is", outcome.succeeded() ? "applied" : "rejected");
      world.saw(outcome.succeeded() ? Seen.LATE_WRITE_APPLIED : Seen.LATE_WRITE_REJECTED);
    }
  }

  private void renew() {
    if (isLost()) {
      fail();
      return;
    }
    try {
      lease = lease == 0 ? store.client.grant(machine.policy.ttlMs()) : lease;
      ttlMs = renew ? store.client.renew(lease) : 0;
    } catch (Failure e) {
      throw new IllegalStateException(e);
    }
    if (renew && ttlMs == 0) {
      world.saw(Seen.LEASE_ENDED);
      agent.after(latency(), () -> agent.exchanged(new AgentInput.LeaseEnded()));
    } else if (machine.has(Trouble.STORE_SLOW) || machine.has(Trouble.STORE_FLAKY)) {
      agent.after(latency(), this::read);
    } else {
      read();
    }
  }

  private void read() {
    if (isLost()) {
      fail();
      return;
    }
    if (!renew) {
      world.saw(Seen.READ_WITHOUT_RENEWAL);
    }
    AgentInput reply = new AgentInput.Exchanged(lease, ttlMs, store.state(), written, writeError);
    agent.after(
        latency(),
        () -> {
          machine.lease = lease;
          agent.exchanged(reply);
        });
  }

  private void fail() {
    agent.after(
        timeout(), () -> agent.exchanged(new AgentInput.StoreFailed("raled did not answer")));
  }
}
