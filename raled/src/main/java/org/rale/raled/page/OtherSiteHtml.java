package org.rale.raled.page;

import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.diagnosis.SiteSummary;

/** The other site of a PostgreSQL cluster, if it has one. */
record OtherSiteHtml(Html html, SiteSummary site) {
  /**
   * @param old whether the keys may be out of date, so that the loss may have grown since
   */
  void render(boolean old) {
    if (!site.servers().isEmpty()) {
      html.add(
          "<table><thead><tr><th scope=\"col\">Other site</th><th scope=\"col\">State</th>"
              + "</tr></thead><tbody>\n");
      for (SiteSummary.Server server : site.servers()) {
        html.add(
            "<tr><th scope=\"row\">{} <small>{}</small></th><td class=\"{}\">{}</td></tr>\n",
            server.name(),
            server.address().display(),
            server.isWell() ? "" : "wrong",
            server.state());
      }
      html.add("</tbody></table>");
    }
    if (site.isPaired() && !old) {
      html.add(
          "<p class=\"note\">{} {}</p>",
          Phrases.sentence(site.roles()),
          Phrases.sentence(site.loss()));
    }
  }
}
