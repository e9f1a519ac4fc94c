package org.rale.pg.rules.cycle;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Job;

/** The one {@link Job} that an agent may run at a time. */
public final class JobSlot {
  private final Outbox out;
  private @Nullable Job job;
  private @Nullable TaskProgress progress;

  /** Null unless a job is running that has not been canceled. */
  private @Nullable BiConsumer<Observation, Job.Result> onEnd;

  public JobSlot(Outbox out) {
    this.out = out;
  }

  public @Nullable Job current() {
    return job;
  }

  /** Returns what the running job has last reported, if anything. */
  public @Nullable TaskProgress progress() {
    return progress;
  }

  public void advanced(TaskProgress reported) {
    progress = reported;
  }

  public boolean isFree() {
    return job == null;
  }

  /** Returns whether a job works on the data directory. No reports are made meanwhile. */
  public boolean isReplacingData() {
    return job != null && job.changesData();
  }

  /**
   * @param ended gets the result, unless the job is canceled
   */
  public void run(Job next, BiConsumer<Observation, Job.Result> ended) {
    AgentInvariant.check(!next.changesData(), "a job that changes the data goes through runOnData");
    begin(next, ended);
  }

  /** Like {@link #run}, for a job that {@linkplain Job#changesData changes the data}. */
  public void runOnData(Observation seen, Job next, BiConsumer<Observation, Job.Result> ended) {
    AgentInvariant.check(!seen.running(), "the data are changed only while PostgreSQL is stopped");
    begin(next, ended);
  }

  private void begin(Job next, BiConsumer<Observation, Job.Result> ended) {
    AgentInvariant.check(job == null, "one job runs at a time");
    job = next;
    progress = null;
    onEnd = ended;
    out.emit(new Action.Run(next));
  }

  public void cancel() {
    if (onEnd != null) {
      onEnd = null;
      out.emit(new Action.Cancel());
    }
  }

  public void ended(Observation seen, Job.Result result) {
    BiConsumer<Observation, Job.Result> waiting = onEnd;
    job = null;
    onEnd = null;
    if (waiting != null) {
      waiting.accept(seen, result);
    }
  }
}
