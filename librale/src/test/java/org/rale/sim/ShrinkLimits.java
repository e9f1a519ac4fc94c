package org.rale.sim;

import java.util.EnumSet;
import java.util.Set;

/**
 * What a run shall not have of what its seed drew, so that a failure has less to read.
 *
 * @param noFaults kinds that are left out
 * @param noOrders kinds that are left out
 * @param clients at most
 * @param pipeline at most
 * @param keys at most
 * @param faultyMicros at most
 */
record ShrinkLimits(
    Set<Fault> noFaults,
    Set<OperatorAction> noOrders,
    int clients,
    int pipeline,
    int keys,
    long faultyMicros) {
  static final ShrinkLimits NONE =
      new ShrinkLimits(
          EnumSet.noneOf(Fault.class),
          EnumSet.noneOf(OperatorAction.class),
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          Long.MAX_VALUE);

  ShrinkLimits without(Fault fault) {
    Set<Fault> less = EnumSet.copyOf(noFaults);
    less.add(fault);
    return new ShrinkLimits(less, noOrders, clients, pipeline, keys, faultyMicros);
  }

  ShrinkLimits without(OperatorAction order) {
    Set<OperatorAction> less = EnumSet.copyOf(noOrders);
    less.add(order);
    return new ShrinkLimits(noFaults, less, clients, pipeline, keys, faultyMicros);
  }

  ShrinkLimits clients(int most) {
    return new ShrinkLimits(noFaults, noOrders, most, pipeline, keys, faultyMicros);
  }

  ShrinkLimits pipeline(int most) {
    return new ShrinkLimits(noFaults, noOrders, clients, most, keys, faultyMicros);
  }

  ShrinkLimits keys(int most) {
    return new ShrinkLimits(noFaults, noOrders, clients, pipeline, most, faultyMicros);
  }

  ShrinkLimits faultyMicros(long most) {
    return new ShrinkLimits(noFaults, noOrders, clients, pipeline, keys, most);
  }
}
