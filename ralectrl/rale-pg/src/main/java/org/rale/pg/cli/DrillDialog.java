package org.rale.pg.cli;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.DrillPorts;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Proposal;
import org.rale.pg.config.Settings;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.server.session.Passfile;

/** The questions and results with which a drill begins and ends. */
final class DrillDialog implements SiteRoleChange.Consent, AutoCloseable {
  private final Dialog dialog;
  private final ClusterAdmin admin;
  private final Settings server;
  private final String password;
  private final int portShift;
  private boolean agreed;
  private @Nullable DrillPorts ports;

  /**
   * @param password the sites'
   * @param portShift what a drill that begins adds to each server's port
   */
  DrillDialog(Dialog dialog, ClusterAdmin admin, Settings server, String password, int portShift) {
    this.dialog = dialog;
    this.admin = admin;
    this.server = server;
    this.password = password;
    this.portShift = portShift;
  }

  @Override
  public SiteSwitch.Verdict beginDrill(DrillSwitch drills) {
    return drills.begin(portShift, dialog.arguments.force());
  }

  @Override
  public boolean obtain(Proposal proposal) throws Failure, InterruptedException {
    if (agreed) {
      return false;
    }
    agreed = true;
    ClusterState state = proposal.basis().cluster();
    if (state.site().state().isDrill()) {
      var _ = dialog.agree("End the drill?", DrillPlans.end(proposal));
      return !dialog.arguments.yes();
    }
    requirePassword();
    var _ =
        dialog.agree(
            "Begin the drill?",
            DrillPlans.beginning(
                proposal,
                portShift,
                ServerConfiguration.ofData(server.dataDirectory())
                    .value("shared_preload_libraries")));
    DrillPorts trial = new DrillPorts(admin, portShift, state.site().pairing(), password);
    ports = trial;
    trial.prove(proposal.basis().heard());
    return true;
  }

  /** The trial can't show this, because the replication role may exist only after a promotion. */
  private void requirePassword() throws Failure {
    int port = server.address().port() + portShift;
    if (!Passfile.forReplication(server, port).equals(Passfile.forReplication(server))) {
      throw Failure.failed(
          "nothing was changed: the password file lacks the replication role's password for port "
              + port,
          "In that file, replace the port by * on each server, and try again.");
    }
  }

  @Override
  public void close() {
    if (ports != null) {
      ports.close();
    }
  }

  @Override
  public boolean acceptsBothWrite() {
    return false;
  }

  void report(SiteRoleChange.Result result) {
    ClusterState state = result.state();
    dialog
        .json
        .field("changed", result.changed())
        .field("role", state.site().state().role().word())
        .fieldOrNull("primary", state.holder());
    if (state.site().state().isDrill()) {
      dialog.say("This site holds a drill, and its primary is " + state.holder() + ".");
      AgentReport leader = state.leader();
      Address address = leader == null ? null : leader.address();
      if (state.site().drillShift() == 0) {
        dialog.say("To write, connect with options='-c default_transaction_read_only=off'.");
      } else if (address != null) {
        dialog.json.field("port", address.port());
        dialog.say(
            "A test connects with host=%s port=%d.".formatted(address.host(), address.port()));
      }
      dialog.say("To end the drill, run rale-pg site demote --drill here.");
    } else if (result.changed()) {
      dialog.say("The drill has ended, and this site accepts no writes.");
      dialog.say(
          "Its servers follow production once its primary answers: rale-pg list shows the"
              + " progress.");
    } else {
      dialog.say("This site holds no drill, and accepts no writes.");
    }
  }
}
